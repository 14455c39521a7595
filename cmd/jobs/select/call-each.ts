import { cleanLine } from "../../../engine/lib/clean-text.ts";
import type { Result } from "../../../engine/lib/result.ts";
import { ERROR_CODES, type ErrorCode, type NlError } from "../../../engine/model/error-code.ts";
import { versioned } from "../../../engine/records/versioned.ts";
import { counted, formatCount } from "../../../engine/ui/view/format.ts";
import { EXIT_PARTLY_FAILED, reportError } from "../../cli/report-error.ts";
import type { World } from "../../cli/world.ts";
import { type Format, isForPeople, isJsonFormat } from "../../print/print.ts";
import { ProgressLine } from "../../print/progress-line.ts";
import { yamlText } from "../../print/yaml-text.ts";

/** Two client batches, so that the cluster is never idle. */
const IN_FLIGHT_MAX = 2_000;
/** Up to this many jobs, no progress line is shown. */
const FEW = 128;
/** Only this many errors of each code are printed; the rest are counted. */
const REPORTED_MAX = 3;

type Calls<T> = {
  readonly ids: readonly string[];
  readonly call: (id: string) => Promise<Result<T, NlError>>;
  readonly line: (answer: T) => string;
  /** The error code for a job that changed state after selection and needs no action. */
  readonly movedOn?: ErrorCode | null;
  readonly format: Format;
  readonly world: World;
};

/** Makes the same call for many jobs, prints each result and returns the exit code. */
export async function callEach<T>(calls: Calls<T>): Promise<number> {
  const { ids, world } = calls;
  const codes = new Set<number>();
  const failures = new Failures(calls);
  const progress = new ProgressLine(world);
  let done = 0;
  for await (const some of answers(calls)) {
    if (world.outIsTerminal || some.some(({ ok }) => !ok)) progress.clear();
    for (const answer of some) codes.add(answer.ok ? 0 : failures.add(answer.error));
    const lines = some.map((answer) => (answer.ok ? calls.line(answer.value) : ""));
    world.out(lines.join(""));
    done += some.length;
    if (ids.length > FEW) {
      progress.show(done / ids.length, `${formatCount(done)} of ${formatCount(ids.length)}`);
    }
  }
  progress.clear();
  failures.printTotals();
  const [only = 0] = codes;
  return codes.size <= 1 ? only : EXIT_PARTLY_FAILED;
}

type ReportOptions = Pick<Calls<unknown>, "movedOn" | "format" | "world">;

/** Prints every failure in machine-readable formats, otherwise the first few and a total. */
class Failures {
  readonly #options: ReportOptions;
  readonly #counts = new Map<ErrorCode, number>();

  constructor(options: ReportOptions) {
    this.#options = options;
  }

  /** Returns the exit code. */
  add(error: NlError): number {
    const { movedOn, format, world } = this.#options;
    const count = (this.#counts.get(error.code) ?? 0) + 1;
    this.#counts.set(error.code, count);
    if (error.code === movedOn) return 0;
    if (count <= REPORTED_MAX || !isForPeople(format)) reportError(error, world, format);
    return ERROR_CODES[error.code].exit;
  }

  printTotals(): void {
    const { movedOn, format, world } = this.#options;
    if (!isForPeople(format)) return;
    for (const [code, count] of this.#counts) {
      const jobs = counted(count, "job");
      if (code === movedOn) world.err(`${jobs} skipped: state changed after selection\n`);
      else if (count > REPORTED_MAX) world.err(`${jobs} in total: ${code}\n`);
    }
  }
}

/** Formats one item so that consecutive items form a valid list in every format. */
export function listLine<R extends { readonly id: string }>(
  record: R,
  text: string,
  format: Format,
): string {
  const data = versioned(record);
  if (isJsonFormat(format)) return `${JSON.stringify(data)}\n`;
  if (format === "yaml") return yamlText([data]);
  return `${cleanLine(format === "name" ? record.id : text)}\n`;
}

/** Runs thousands of calls concurrently and yields the available results in id order. */
async function* answers<T>({ ids, call }: Calls<T>): AsyncGenerator<Result<T, NlError>[]> {
  const results = new Map<number, Result<T, NlError>>();
  const pending: Promise<void>[] = [];
  let at = 0;
  while (at < ids.length) {
    while (pending.length < Math.min(ids.length, at + IN_FLIGHT_MAX)) {
      const index = pending.length;
      pending.push(call(ids[index] ?? "").then((answer) => void results.set(index, answer)));
    }
    await pending[at];
    const some: Result<T, NlError>[] = [];
    for (let next = results.get(at); next !== undefined; next = results.get(at)) {
      some.push(next);
      results.delete(at);
      at += 1;
    }
    yield some;
  }
}
