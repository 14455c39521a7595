import { Interrupted } from "../cli/interrupted.ts";
import type { World } from "../cli/world.ts";
import { cut } from "./cut.ts";
import { afterControl, CLEAR_LINE } from "./terminal-controls.ts";
import { wrapLine } from "./wrap-line.ts";

const SPINNER = ["⠋", "⠙", "⠹", "⠸", "⠼", "⠴", "⠦", "⠧", "⠇", "⠏"] as const;
const FRAME_MILLIS = 80;
const TEXT_COLUMNS = 72;
const TIME_COLUMNS = 8;
const SPINNER_COLUMNS = 5;
const INDENT = "    ";

/**
 * Prints progress steps on stderr with the elapsed time: a spinner and then a tick on a terminal,
 * one line per finished step on a pipe.
 */
export class Steps {
  readonly #world: World;
  readonly #columns: number;
  readonly #startedAt = performance.now();
  #timer: ReturnType<typeof setInterval> | null = null;

  /** Lines are wrapped at `columns`. */
  constructor(world: World, columns = Number.POSITIVE_INFINITY) {
    this.#world = world;
    this.#columns = columns;
  }

  /** Prints a line followed by the elapsed time. */
  line(text: string): void {
    const width = this.#world.errIsTerminal ? this.#world.errColumns - TIME_COLUMNS : TEXT_COLUMNS;
    const [first = "", ...more] = wrapLine(text, this.#columns - TIME_COLUMNS, INDENT).split("\n");
    const timed = `${first.padEnd(Math.min(TEXT_COLUMNS, width))}  ${this.#elapsed()}`;
    this.#world.err(`${[timed, ...more].join("\n")}\n`);
  }

  /** Adds a remark to the previous line. */
  note(text: string): void {
    this.#world.err(`${wrapLine(INDENT + text, this.#columns, INDENT)}\n`);
  }

  /** Shows `doing` until `work` finishes, then its result with a tick, unless that is null. Errors are rethrown. */
  async step<T>(
    doing: string,
    work: () => Promise<T>,
    done: (value: T) => string | null,
  ): Promise<T> {
    this.#spin(doing);
    try {
      const value = await work();
      this.#settle();
      const result = done(value);
      if (result !== null) this.line(`  ✓ ${result}`);
      return value;
    } catch (error) {
      this.#settle();
      if (!(error instanceof Interrupted)) this.line(`  ✗ ${doing}`);
      throw error;
    }
  }

  warn(text: string): void {
    this.reportFailure(wrapLine(text, this.#columns - INDENT.length, INDENT));
  }

  /** A warning that is never wrapped, so that it can be searched for like an error. */
  reportFailure(text: string): void {
    if (this.#timer !== null) this.#world.err(CLEAR_LINE);
    this.#world.err(`  ! ${text}\n`);
  }

  #spin(doing: string): void {
    if (!this.#world.errIsTerminal) return;
    let frame = 0;
    // A wrapped line cannot be redrawn.
    const text = cut(doing, this.#world.errColumns - SPINNER_COLUMNS);
    this.#timer = setInterval(() => {
      this.#world.err(
        afterControl(CLEAR_LINE, `  ${SPINNER[frame % SPINNER.length] ?? ""} ${text}`),
      );
      frame += 1;
    }, FRAME_MILLIS);
  }

  #settle(): void {
    if (this.#timer === null) return;
    clearInterval(this.#timer);
    this.#timer = null;
    this.#world.err(CLEAR_LINE);
  }

  #elapsed(): string {
    return `${((performance.now() - this.#startedAt) / 1000).toFixed(1)} s`;
  }
}
