import type { Clock } from "../platform/clock.ts";

export type DepartureLimits = {
  readonly idleExitMillis: number | null;
  readonly lifetimeMillis: number | null;
};

/** A worker accepts no jobs in the last tenth of its lifetime, and for at most this long. */
const CLOSING_MILLIS_MAX = 60_000;
/** For a job that is assigned while the request of an idle worker is on its way. */
const IDLE_DEADLINE_MILLIS = 3_600_000;

/** Decides when a temporary worker leaves the cluster (ADR-0063). The decision is final. */
export class Departure {
  readonly #clock: Clock;
  readonly #limits: DepartureLimits;
  readonly #endsAtMillis: number;
  /** Null until the first review, so that a slow start does not count as idle time. */
  #busyAtMillis: number | null = null;
  #deadlineMillis = Number.POSITIVE_INFINITY;
  #reason: string | null = null;

  constructor(clock: Clock, limits: DepartureLimits) {
    this.#clock = clock;
    this.#limits = limits;
    this.#endsAtMillis =
      clock.monotonicMillis() + (limits.lifetimeMillis ?? Number.POSITIVE_INFINITY);
  }

  /** Why the worker is leaving; null while it stays. */
  get reason(): string | null {
    return this.#reason;
  }

  /** Undefined without a lifetime. */
  get timeLeftMillis(): number | undefined {
    return this.#until(this.#endsAtMillis);
  }

  /** The time that running jobs still have; undefined while the worker stays. */
  get leaveWithinMillis(): number | undefined {
    return this.#until(this.#deadlineMillis);
  }

  /** Call it regularly, and whenever the worker's tasks change. */
  review(isBusy: boolean): void {
    const { idleExitMillis, lifetimeMillis } = this.#limits;
    const now = this.#clock.monotonicMillis();
    if (isBusy || this.#busyAtMillis === null) this.#busyAtMillis = now;
    const remainingMillis = this.#endsAtMillis - now;
    if (remainingMillis <= Math.min(CLOSING_MILLIS_MAX, (lifetimeMillis ?? 0) / 10)) {
      this.leave("its lifetime ends", remainingMillis);
    } else if (!isBusy && idleExitMillis !== null && now - this.#busyAtMillis >= idleExitMillis) {
      this.leave("it is idle", Math.min(IDLE_DEADLINE_MILLIS, remainingMillis));
    }
  }

  /** The earliest deadline and the first reason count. */
  leave(reason: string, withinMillis: number): void {
    const deadlineMillis = this.#clock.monotonicMillis() + withinMillis;
    this.#deadlineMillis = Math.min(this.#deadlineMillis, deadlineMillis);
    this.#reason ??= reason;
  }

  #until(atMillis: number): number | undefined {
    if (atMillis === Number.POSITIVE_INFINITY) return undefined;
    return Math.max(0, Math.ceil(atMillis - this.#clock.monotonicMillis()));
  }
}
