import type { Client, OutputChunk } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { programName } from "../cli/program-name.ts";
import type { World } from "../cli/world.ts";
import { type LineOptions, LogLines, type Targets } from "./log-lines.ts";
import { gapSentence, hasGap } from "./output-gap.ts";
import { previousAttempt } from "./previous-attempt.ts";

const STDERR_STREAM = 2;

type PrinterOptions = LineOptions & {
  readonly client: Pick<Client, "getJob">;
  readonly jobId: string;
  /** The user requested this attempt, so other attempts are not mentioned. */
  readonly isChosen: boolean;
  /** Missing output is not noted, and `gap` describes it instead. */
  readonly failsAtGap?: boolean;
};

/**
 * Prints a job's output, unchanged unless options add to it. Notes on stderr where output is
 * missing or a new attempt starts, since that may repeat earlier output.
 */
export class LogPrinter {
  readonly #id: string;
  readonly #options: PrinterOptions;
  readonly #world: World;
  readonly #targets: Targets;
  /** Null if bytes are passed through unchanged. */
  readonly #lines: LogLines | null;
  #attempt = 0;
  #gap: string | null = null;

  constructor(options: PrinterOptions, world: World, targets: Targets) {
    const { jobId, label, showsTimes, since } = options;
    this.#id = cleanLine(jobId);
    this.#options = options;
    this.#world = world;
    this.#targets = targets;
    const isPlain = label === "" && !showsTimes && since === 0;
    this.#lines = isPlain ? null : new LogLines(options, targets);
  }

  /** With `failsAtGap`: which of the requested output is missing, or null. */
  get gap(): string | null {
    return this.#gap;
  }

  async print(chunk: OutputChunk): Promise<void> {
    const { label, since, failsAtGap } = this.#options;
    if (hasGap(chunk) && failsAtGap) this.#gap = gapSentence(chunk);
    else if (hasGap(chunk)) this.#note(`${label}at this point, ${gapSentence(chunk)}`);
    // What is missing before such a line is older than the requested output.
    if (chunk.written.some(({ at }) => at > 0 && at < since)) this.#gap = null;
    if (chunk.data.length === 0) return;
    if (chunk.attempt > this.#attempt) {
      await this.#lines?.end();
      await this.#noteAttempt(chunk.attempt);
    }
    const { stdout, stderr } = this.#targets;
    if (this.#lines !== null) await this.#lines.take(chunk);
    else await (chunk.stream === STDERR_STREAM ? stderr : stdout).write(chunk.data);
  }

  async end(): Promise<void> {
    await this.#lines?.end();
    if (this.#lines?.hasUnknownTimes !== true) return;
    this.#note(`${this.#id}: some lines have no timestamp because an older nl version ran the job`);
  }

  async #noteAttempt(attempt: number): Promise<void> {
    const { client, jobId, isChosen } = this.#options;
    const isFirst = this.#attempt === 0;
    this.#attempt = attempt;
    if (!isFirst) return this.#note(`${this.#id} was restarted: this is attempt ${attempt}`);
    const previous = isChosen ? 0 : await previousAttempt(client, jobId, attempt);
    if (previous === 0) return;
    const before = `${programName(this.#world.env)} logs --attempt ${previous} ${this.#id}`;
    this.#note(`${this.#id}: this is attempt ${attempt}; for the previous one: ${before}`);
  }

  #note(sentence: string): void {
    this.#world.err(`nl: ${sentence}\n`);
  }
}
