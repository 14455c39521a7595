import type { Client, Submission } from "../../../engine/client/client.ts";
import { isBetweenSpecs } from "../../../engine/documents/jobs/spec-line.ts";
import { ERROR_CODES, type NlError } from "../../../engine/model/error-code.ts";
import type { JobId } from "../../../engine/model/ids.ts";
import { versioned } from "../../../engine/records/versioned.ts";
import { formatCount } from "../../../engine/ui/view/format.ts";
import { interruptible } from "../../cli/input/wait-timeout.ts";
import { NlFailure } from "../../cli/nl-failure.ts";
import { compileAsUsual } from "../../cli/process/jit-policy.ts";
import { EXIT_FAILED, EXIT_PARTLY_FAILED, reportError } from "../../cli/report-error.ts";
import type { World } from "../../cli/world.ts";
import { isJsonFormat } from "../../print/print.ts";
import { ProgressLine } from "../../print/progress-line.ts";
import { type Completion, parseLine, type Source } from "./job-lines.ts";
import { RejectedLines } from "./rejected-lines.ts";
import type { SpecChange } from "./spec-values.ts";
import { warnOfMemory } from "./warn-of-memory.ts";

const BATCH = 512;

type Line = { readonly number: number; readonly submission: Submission };

type Options = {
  readonly source: Source;
  /** Flags override a line's own fields. */
  readonly flags: SpecChange;
  readonly complete?: Completion;
  /** The id of the job on a line, so that sending the lines again creates no duplicates. */
  readonly idOfLine?: ((line: number) => JobId) | undefined;
  readonly onSubmitted?: ((id: string) => void) | undefined;
  readonly world: World;
  readonly format: string | null;
};

/**
 * Submits one JSON spec per line in batches. Prints the ids in line order, then each reason for
 * rejected lines. If the cluster becomes unreachable, it stops and reports the line.
 */
export const submitLines = (client: Submitter, options: Options): Promise<number> =>
  interruptible(submitAll(client, options), options.world);

type Submitter = Pick<Client, "submitJobs">;

async function submitAll(client: Submitter, options: Options): Promise<number> {
  compileAsUsual();
  const submitting = new Submitting(client, options);
  let batch: Line[] = [];
  for await (const { number, text } of options.source.lines()) {
    if (submitting.isLost) break;
    const line = await submitting.read(number, text);
    if (line !== null) batch.push(line);
    if (batch.length < BATCH) continue;
    await submitting.send(batch);
    batch = [];
  }
  if (batch.length > 0) await submitting.send(batch);
  return submitting.finish();
}

class Submitting {
  readonly #client: Submitter;
  readonly #options: Options;
  readonly #progress: ProgressLine;
  readonly #startedAt = performance.now();
  readonly #rejections: RejectedLines;
  #submitted = 0;
  #rejected = 0;
  #memoryWarning: string | undefined;
  #lost: { readonly error: NlError; readonly fromLine: number } | null = null;

  constructor(client: Submitter, options: Options) {
    this.#client = client;
    this.#options = options;
    this.#progress = new ProgressLine(options.world);
    this.#rejections = new RejectedLines(options.world);
  }

  get isLost(): boolean {
    return this.#lost !== null;
  }

  /** Returns null if the line has no spec or was rejected. */
  async read(number: number, text: string): Promise<Line | null> {
    if (isBetweenSpecs(text)) return null;
    const { flags, complete, idOfLine } = this.#options;
    try {
      const parsed = await parseLine(text, flags, { complete, keyedId: idOfLine?.(number) });
      if (parsed.ok) return { number, submission: parsed.value };
      this.#reject(number, "invalid_spec", parsed.error);
    } catch (cause) {
      if (!(cause instanceof NlFailure)) throw cause;
      this.#lose(number, cause.error);
    }
    return null;
  }

  /** Await this before the next batch: concurrent ones could be reordered in the queue. */
  async send(lines: readonly Line[]): Promise<void> {
    this.#report(lines, await this.#client.submitJobs(lines.map(({ submission }) => submission)));
  }

  async finish(): Promise<number> {
    this.#progress.clear();
    const { world, format } = this.#options;
    this.#rejections.print();
    warnOfMemory(this.#memoryWarning, world);
    world.err(`${this.#counts()}\n`);
    if (this.#lost !== null) {
      const { error, fromLine } = this.#lost;
      reportError(
        { ...error, message: `line ${fromLine} and later: ${error.message}` },
        world,
        format,
      );
    }
    return this.#exitCode();
  }

  #exitCode(): number {
    if (this.#submitted > 0) {
      return this.#rejected === 0 && this.#lost === null ? 0 : EXIT_PARTLY_FAILED;
    }
    if (this.#rejected > 0) return EXIT_FAILED;
    // Only the cluster failed: its exit code tells whether to retry the same lines.
    return this.#lost === null ? 0 : ERROR_CODES[this.#lost.error.code].exit;
  }

  #report(lines: readonly Line[], answer: Awaited<ReturnType<Client["submitJobs"]>>): void {
    if (!answer.ok) {
      this.#lose(lines[0]?.number ?? 0, answer.error);
      return;
    }
    answer.value.forEach(({ jobId, failure, memoryWarning }, at) => {
      this.#memoryWarning ??= memoryWarning;
      const number = lines[at]?.number ?? 0;
      if (failure === undefined) this.#accept(number, jobId);
      else this.#reject(number, failure.code, failure.message);
    });
    this.#progress.show(this.#options.source.fraction(), `${this.#counts()} ${this.#rate()}`);
  }

  /** Keeps the earliest line: earlier lines may be in a pending batch that also fails. */
  #lose(fromLine: number, error: NlError): void {
    if (this.#lost === null || fromLine < this.#lost.fromLine) this.#lost = { error, fromLine };
  }

  #accept(line: number, id: string): void {
    this.#submitted += 1;
    const { world, format, onSubmitted } = this.#options;
    onSubmitted?.(id);
    if (world.outIsTerminal) this.#progress.clear();
    world.out(isJsonFormat(format) ? `${JSON.stringify(versioned({ line, id }))}\n` : `${id}\n`);
  }

  #reject(line: number, code: string, message: string): void {
    this.#rejected += 1;
    const { world, format } = this.#options;
    if (isJsonFormat(format)) {
      this.#progress.clear();
      world.err(`${JSON.stringify({ line, error: { code, message } })}\n`);
    } else this.#rejections.add(line, message);
  }

  #counts(): string {
    return `${formatCount(this.#submitted)} submitted, ${formatCount(this.#rejected)} refused`;
  }

  #rate(): string {
    const seconds = (performance.now() - this.#startedAt) / 1000;
    return `${formatCount(this.#submitted / Math.max(seconds, 0.1))}/s`;
  }
}
