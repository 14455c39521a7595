import { cleanLine } from "../../../engine/lib/clean-text.ts";
import type { Result } from "../../../engine/lib/result.ts";
import { ERROR_CODES, type ErrorCode, type NlError } from "../../../engine/model/error-code.ts";
import { versioned } from "../../../engine/records/versioned.ts";
import { formatCount } from "../../../engine/ui/view/format.ts";
import { EXIT_PARTLY_FAILED, reportError } from "../../cli/report-error.ts";
import type { World } from "../../cli/world.ts";
import { type Format, isForPeople, isJsonFormat } from "../../print/print.ts";
import { ProgressLine } from "../../print/progress-line.ts";
import { yamlText } from "../../print/yaml-text.ts";

/** Two calls of the client's, so that the cluster always has work. */
const IN_FLIGHT_MAX = 2_000;
/** Who asks for so few sees each answer, not how far it is. */
const FEW = 128;
/** What is wrong with thousands of jobs is said of so many, and then counted. */
const TOLD_MAX = 3;

type Asking<T> = {
  readonly ids: readonly string[];
  readonly ask: (id: string) => Promise<Result<T, NlError>>;
  readonly line: (answer: T) => string;
  /** The refusal of a job that was taken too late: there is nothing left to do for it. */
  readonly movedOn?: ErrorCode | null;
  readonly format: Format;
  readonly world: World;
};

/** Asks the same of many jobs, and says how each took it. Answers the exit code. */
export async function callEach<T>(asking: Asking<T>): Promise<number> {
  const { ids, world } = asking;
  const codes = new Set<number>();
  const failures = new Failures(asking);
  const progress = new ProgressLine(world);
  let done = 0;
  for await (const some of answers(asking)) {
    if (world.outIsTerminal || some.some(({ ok }) => !ok)) progress.clear();
    for (const answer of some) codes.add(answer.ok ? 0 : failures.add(answer.error));
    const lines = some.map((answer) => (answer.ok ? asking.line(answer.value) : ""));
    world.out(lines.join(""));
    done += some.length;
    if (ids.length > FEW) {
      progress.show(done / ids.length, `${formatCount(done)} of ${formatCount(ids.length)}`);
    }
  }
  progress.clear();
  failures.tell();
  const [only = 0] = codes;
  return codes.size <= 1 ? only : EXIT_PARTLY_FAILED;
}

type Telling = Pick<Asking<unknown>, "movedOn" | "format" | "world">;

/** A program gets each of them, people the first few of a kind and how many there are. */
class Failures {
  readonly #telling: Telling;
  readonly #counts = new Map<ErrorCode, number>();

  constructor(telling: Telling) {
    this.#telling = telling;
  }

  /** Answers the exit code. */
  add(error: NlError): number {
    const { movedOn, format, world } = this.#telling;
    const count = (this.#counts.get(error.code) ?? 0) + 1;
    this.#counts.set(error.code, count);
    if (error.code === movedOn) return 0;
    if (count <= TOLD_MAX || !isForPeople(format)) reportError(error, world, format);
    return ERROR_CODES[error.code].exit;
  }

  tell(): void {
    const { movedOn, format, world } = this.#telling;
    if (!isForPeople(format)) return;
    for (const [code, count] of this.#counts) {
      const jobs = `${formatCount(count)} ${count === 1 ? "job" : "jobs"}`;
      if (code === movedOn) world.err(`${jobs} went on before it was their turn\n`);
      else if (count > TOLD_MAX) world.err(`${jobs} in all: ${code}\n`);
    }
  }
}

/** Lines that are one list together, whatever the format. */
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

/** In the order of the ids, all that are there at a time; thousands are asked side by side. */
async function* answers<T>({ ids, ask }: Asking<T>): AsyncGenerator<Result<T, NlError>[]> {
  const there = new Map<number, Result<T, NlError>>();
  const asked: Promise<void>[] = [];
  let at = 0;
  while (at < ids.length) {
    while (asked.length < Math.min(ids.length, at + IN_FLIGHT_MAX)) {
      const place = asked.length;
      asked.push(ask(ids[place] ?? "").then((answer) => void there.set(place, answer)));
    }
    await asked[at];
    const some: Result<T, NlError>[] = [];
    for (let next = there.get(at); next !== undefined; next = there.get(at)) {
      some.push(next);
      there.delete(at);
      at += 1;
    }
    yield some;
  }
}
