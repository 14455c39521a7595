import { Interrupted } from "../cli/interrupted.ts";
import type { World } from "../cli/world.ts";
import { cut } from "./cut.ts";
import { afterControl, CLEAR_LINE } from "./terminal-controls.ts";

const SPINNER = ["⠋", "⠙", "⠹", "⠸", "⠼", "⠴", "⠦", "⠧", "⠇", "⠏"] as const;
const FRAME_MILLIS = 80;
const TEXT_COLUMNS = 72;
const TIME_COLUMNS = 8;
const SPINNER_COLUMNS = 5;

/**
 * Prints progress steps on stderr with the elapsed time: a spinner and then a tick on a terminal,
 * one line per finished step on a pipe.
 */
export class Steps {
  readonly #world: World;
  readonly #startedAt = performance.now();
  #timer: ReturnType<typeof setInterval> | null = null;

  constructor(world: World) {
    this.#world = world;
  }

  /** Prints a line followed by the elapsed time. */
  line(text: string): void {
    const width = this.#world.errIsTerminal ? this.#world.errColumns - TIME_COLUMNS : TEXT_COLUMNS;
    this.#world.err(`${text.padEnd(Math.min(TEXT_COLUMNS, width))}  ${this.#elapsed()}\n`);
  }

  /** Shows `doing` until `work` finishes, then its result with a tick. Errors are rethrown. */
  async step<T>(doing: string, work: () => Promise<T>, done: (value: T) => string): Promise<T> {
    this.#spin(doing);
    try {
      const value = await work();
      this.#settle();
      this.line(`  ✓ ${done(value)}`);
      return value;
    } catch (error) {
      this.#settle();
      if (!(error instanceof Interrupted)) this.line(`  ✗ ${doing}`);
      throw error;
    }
  }

  warn(text: string): void {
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
