import type { Clock } from "../platform/clock.ts";
import type { Timers } from "../platform/timers.ts";
import type { ExecutorSettings } from "./settings.ts";
import type { SlotTurns } from "./slot-turns.ts";

type Options = {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly settings: Pick<ExecutorSettings, "reportDelayMillis">;
};

/** Multiples of `reportDelayMillis`, for a queue that is more than half full and for one that is not. */
const DELAYS = {
  // A queue stays low until the last report has taken effect. Without a delay, each task that ends
  // meanwhile would get a log entry of its own.
  server: { full: 2.5, low: 1 },
  // A busy worker node learns of a cancellation or a drain only from the reply to a report.
  worker: { full: 1, low: 0.25 },
} as const;

/**
 * Collects the reports of a node that has queued attempts to keep it busy, so that many jobs
 * share one call and one log entry. Any other node reports immediately.
 */
export class ReportDelay {
  readonly #options: Options;
  readonly #delays: (typeof DELAYS)[keyof typeof DELAYS];
  readonly #onDue: () => void;
  #sentAtMillis = Number.NEGATIVE_INFINITY;
  #timerAtMillis = Number.POSITIVE_INFINITY;
  #cancelTimer: () => void = () => {};

  constructor(options: Options, role: keyof typeof DELAYS, onDue: () => void) {
    this.#options = options;
    this.#delays = DELAYS[role];
    this.#onDue = onDue;
  }

  /** If true, `onDue` is called when the delay has passed. */
  defers({ waiting, endedCount }: SlotTurns): boolean {
    const { clock, timers, settings } = this.#options;
    const { full, low } = this.#delays;
    const delayMillis = settings.reportDelayMillis * (waiting.size > endedCount ? full : low);
    const dueAtMillis = this.#sentAtMillis + delayMillis;
    const leftMillis = dueAtMillis - clock.monotonicMillis();
    if (leftMillis <= 0 || waiting.size === 0) return false;
    if (this.#timerAtMillis <= dueAtMillis) return true;
    this.#timerAtMillis = dueAtMillis;
    this.#cancelTimer();
    this.#cancelTimer = timers.after(leftMillis, () => {
      this.#timerAtMillis = Number.POSITIVE_INFINITY;
      this.#onDue();
    });
    return true;
  }

  onSent(): void {
    this.#sentAtMillis = this.#options.clock.monotonicMillis();
  }
}
