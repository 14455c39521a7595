import type { OutputChunk } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/clean-text.ts";
import { programName } from "../cli/program-name.ts";
import type { World } from "../cli/world.ts";
import { type LineOptions, LogLines, type Targets } from "./log-lines.ts";
import { gapSentence, hasGap } from "./output-gap.ts";

const STDERR_STREAM = 2;

type PrinterOptions = LineOptions & {
  readonly jobId: string;
  /** Somebody asked for this very attempt, and needs not be told of others. */
  readonly isChosen: boolean;
};

/**
 * A job's output, as the job wrote it unless more was asked for, and a line on stderr wherever
 * something is missing or another attempt begins: it may well write the same again.
 */
export class LogPrinter {
  readonly #id: string;
  readonly #options: PrinterOptions;
  readonly #world: World;
  readonly #targets: Targets;
  /** Null: bytes pass as they are. */
  readonly #lines: LogLines | null;
  #attempt = 0;

  constructor(options: PrinterOptions, world: World, targets: Targets) {
    const { jobId, label, showsTimes, since } = options;
    this.#id = cleanLine(jobId);
    this.#options = options;
    this.#world = world;
    this.#targets = targets;
    const isPlain = label === "" && !showsTimes && since === 0;
    this.#lines = isPlain ? null : new LogLines(options, targets);
  }

  async print(chunk: OutputChunk): Promise<void> {
    if (hasGap(chunk)) this.#say(`${this.#options.label}here ${gapSentence(chunk)}`);
    if (chunk.data.length === 0) return;
    if (chunk.attempt > this.#attempt) {
      await this.#lines?.end();
      this.#tellAttempt(chunk.attempt);
    }
    const { stdout, stderr } = this.#targets;
    if (this.#lines !== null) await this.#lines.take(chunk);
    else await (chunk.stream === STDERR_STREAM ? stderr : stdout).write(chunk.data);
  }

  async end(): Promise<void> {
    await this.#lines?.end();
    if (this.#lines?.hasUnknownTimes !== true) return;
    this.#say(`${this.#id}: when some of it was written is not known: an older nl ran it`);
  }

  #tellAttempt(attempt: number): void {
    const isFirst = this.#attempt === 0;
    this.#attempt = attempt;
    if (!isFirst) this.#say(`${this.#id} was started again: this is attempt ${attempt}`);
    else if (attempt > 1 && !this.#options.isChosen) {
      const before = `${programName(this.#world.env)} logs --attempt ${attempt - 1} ${this.#id}`;
      this.#say(`${this.#id}: this is attempt ${attempt}; the one before: ${before}`);
    }
  }

  #say(sentence: string): void {
    this.#world.err(`nl: ${sentence}\n`);
  }
}
