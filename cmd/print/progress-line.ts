import type { World } from "../cli/world.ts";
import { cut } from "./cut.ts";
import { afterControl, CLEAR_LINE } from "./terminal-controls.ts";

const REDRAW_MILLIS = 100;
const BAR_CELLS = 24;

/** A status line on stderr that is redrawn in place; silent if stderr is not a terminal. */
export class ProgressLine {
  readonly #world: World;
  #drawnAt = Number.NEGATIVE_INFINITY;
  #isVisible = false;

  constructor(world: World) {
    this.#world = world;
  }

  /** Redraws at most ten times a second. `fraction` is 0 to 1, or null if the total is unknown. */
  show(fraction: number | null, text: string): void {
    if (performance.now() - this.#drawnAt >= REDRAW_MILLIS) this.draw(fraction, text);
  }

  /** Like `show`, for a text that no later one may replace for a long time. */
  draw(fraction: number | null, text: string): void {
    if (!this.#world.errIsTerminal) return;
    this.#drawnAt = performance.now();
    this.#isVisible = true;
    const line = fraction === null ? text : `${bar(fraction)} ${text}`;
    this.#world.err(afterControl(CLEAR_LINE, cut(line, this.#world.errColumns - 1)));
  }

  /** Clears the line for other output; the next `show` draws below that. */
  clear(): void {
    if (this.#isVisible) this.#world.err(CLEAR_LINE);
    this.#isVisible = false;
  }
}

/** "█████░░░░░  50 %" */
export function bar(fraction: number): string {
  const part = Math.min(1, Math.max(0, fraction));
  const full = Math.round(part * BAR_CELLS);
  const percent = String(Math.floor(part * 100)).padStart(3);
  return `${"█".repeat(full)}${"░".repeat(BAR_CELLS - full)} ${percent} %`;
}
