import { bulkChange, type ChangeTarget } from "../../../engine/client/bulk/bulk-change.ts";
import type { Result } from "../../../engine/lib/result.ts";
import { cleanLine } from "../../../engine/lib/text/clean-text.ts";
import { ERROR_CODES, type ErrorCode, type NlError } from "../../../engine/model/error-code.ts";
import { versioned } from "../../../engine/records/versioned.ts";
import { counted, formatCount } from "../../../engine/ui/view/format.ts";
import { EXIT_PARTLY_FAILED, reportError } from "../../cli/report-error.ts";
import type { World } from "../../cli/world.ts";
import { type Format, isForPeople, isJsonFormat } from "../../print/print.ts";
import { ProgressLine } from "../../print/progress-line.ts";
import { yamlText } from "../../print/yaml-text.ts";

/** Up to this many jobs, no progress line is shown. */
const FEW = 128;
/** Only this many errors of each code are printed; the rest are counted. */
const REPORTED_MAX = 3;

type Calls<T> = {
  readonly waves: readonly (readonly ChangeTarget[])[];
  readonly call: (id: string) => Promise<Result<T, NlError>>;
  readonly line: (answer: T) => string;
  /** The error code for a job that changed state after selection and needs no action. */
  readonly movedOn?: ErrorCode | null;
  readonly inFlightMax?: number;
  readonly format: Format;
  readonly world: World;
};

/** Makes the same call for many jobs, prints each result and returns the exit code. */
export async function callEach<T>(calls: Calls<T>): Promise<number> {
  const { world } = calls;
  const codes = new Set<number>();
  const failures = new Failures(calls);
  const progress = new ProgressLine(world);
  await bulkChange({
    ...calls,
    onProgress({ done, total, results }) {
      if (world.outIsTerminal || results.some(({ ok }) => !ok)) progress.clear();
      for (const answer of results) codes.add(answer.ok ? 0 : failures.add(answer.error));
      world.out(results.map((answer) => (answer.ok ? calls.line(answer.value) : "")).join(""));
      if (total > FEW) progress.show(done / total, `${formatCount(done)} of ${formatCount(total)}`);
    },
  });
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
