import type { UnixMillis } from "../ids.ts";

/**
 * Wall-clock time that advances with a monotonic clock, whatever the wall clock does. It jumps
 * forward when given a later time, and never goes back or stands still.
 */
export class SteadyTime {
  /** Not rounded: many short steps must add up. */
  #at: number;
  #monotonicMillis: number;
  readonly #pace: number;

  /** A `pace` below 1 lets a wall clock that was set back catch up. */
  constructor(start: UnixMillis, monotonicMillis: number, pace = 1) {
    this.#at = start;
    this.#monotonicMillis = monotonicMillis;
    this.#pace = pace;
  }

  /** Whole milliseconds, at least `floor`. */
  at(floor: number, monotonicMillis: number): UnixMillis {
    const passedMillis = Math.max(0, monotonicMillis - this.#monotonicMillis);
    this.#monotonicMillis += passedMillis;
    this.#at = Math.max(floor, this.#at + passedMillis * this.#pace);
    return Math.floor(this.#at) as UnixMillis;
  }
}
