import type { Clock } from "../platform/clock.ts";
import type { Timers } from "../platform/timers.ts";
import type { ExecutorSettings } from "./settings.ts";
import type { SlotTurns } from "./slot-turns.ts";

type Options = {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly settings: Pick<ExecutorSettings, "reportDelayMillis">;
};

/**
 * Collects the reports of a node that has enough queued attempts to stay busy, so that many jobs
 * share one call and one log entry. Any other node reports immediately.
 */
export class ReportDelay {
  readonly #options: Options;
  readonly #onDue: () => void;
  #sentAtMillis = Number.NEGATIVE_INFINITY;
  #isTimerSet = false;

  constructor(options: Options, onDue: () => void) {
    this.#options = options;
    this.#onDue = onDue;
  }

  /** If true, `onDue` is called when the delay has passed. */
  defers({ waiting, endedCount }: SlotTurns): boolean {
    const { clock, timers, settings } = this.#options;
    const leftMillis = this.#sentAtMillis + settings.reportDelayMillis - clock.monotonicMillis();
    if (leftMillis <= 0 || waiting.size <= endedCount) return false;
    if (this.#isTimerSet) return true;
    this.#isTimerSet = true;
    timers.after(leftMillis, () => {
      this.#isTimerSet = false;
      this.#onDue();
    });
    return true;
  }

  onSent(): void {
    this.#sentAtMillis = this.#options.clock.monotonicMillis();
  }
}
