import type { Clock } from "../platform/clock.ts";
import type { Timers } from "../platform/timers.ts";

export type PassedTicks = {
  /** Ticks that only advance counters. Deliver them first in the turn. */
  readonly quiet: number;
  /** One more tick that may have an effect. Deliver it after all pending input. */
  readonly isDue: boolean;
};

/** Sleep at most half the minimum election timeout, because a stall that long can go unnoticed. */
const SLEEP_TICKS_MAX = 5;

/** A timer that fires this much too early is not set again for the remainder. */
const EARLY_MILLIS = 1;

const NONE: PassedTicks = { quiet: 0, isDue: false };

/**
 * Counts ticks by the clock and wakes the loop only for ticks that may have an effect. Otherwise an
 * idle node would spend most of its CPU time waking ten times a second. A node that oversleeps (a
 * pause, a frozen process, a suspended machine) gets one tick for all that it missed, after pending
 * input, so that it does not mistake its own stall for a leader failure.
 */
export class Ticker {
  readonly #tickMillis: number;
  readonly #timers: Timers;
  readonly #clock: Clock;
  readonly #onDue: (lateMillis: number) => void;
  #countedAtMillis: number;
  /** Ticks after `countedAt` that need no wake-up. */
  #quiet = 0;
  #alarm: { readonly atMillis: number; readonly cancel: () => void } | null = null;

  constructor(options: {
    readonly tickMillis: number;
    readonly timers: Timers;
    readonly clock: Clock;
    /** Signals that `take` should be called; the argument is how late the timer fired. */
    readonly onDue: (lateMillis: number) => void;
  }) {
    this.#tickMillis = options.tickMillis;
    this.#timers = options.timers;
    this.#clock = options.clock;
    this.#onDue = options.onDue;
    this.#countedAtMillis = options.clock.monotonicMillis();
  }

  /** The ticks elapsed since the last call. */
  take(): PassedTicks {
    const now = this.#clock.monotonicMillis();
    const elapsedMillis = now - this.#countedAtMillis + EARLY_MILLIS;
    const passed = Math.floor(elapsedMillis / this.#tickMillis);
    if (passed <= 0) return NONE;
    if (passed > this.#quiet + 1) {
      this.#countedAtMillis = now;
      return { quiet: 0, isDue: true };
    }
    this.#countedAtMillis += passed * this.#tickMillis;
    const quiet = Math.min(passed, this.#quiet);
    this.#quiet -= quiet;
    return { quiet, isDue: passed > quiet };
  }

  /** Call at the end of a turn with the number of ticks that need no wake-up. */
  sleep(quietTicks: number): void {
    this.#quiet = Math.min(quietTicks, SLEEP_TICKS_MAX - 1);
    const atMillis = this.#countedAtMillis + (this.#quiet + 1) * this.#tickMillis;
    // An early alarm costs one check, which is cheaper than resetting it on every message.
    if (this.#alarm !== null && this.#alarm.atMillis <= atMillis) return;
    this.#alarm?.cancel();
    const now = this.#clock.monotonicMillis();
    const cancel = this.#timers.after(Math.max(0, atMillis - now), () => {
      this.#alarm = null;
      this.#onDue(Math.max(0, this.#clock.monotonicMillis() - Math.max(atMillis, now)));
    });
    this.#alarm = { atMillis, cancel };
  }

  stop(): void {
    this.#alarm?.cancel();
    this.#alarm = null;
  }
}
