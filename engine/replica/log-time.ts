import type { PeerId, UnixMillis } from "../model/ids.ts";
import { SteadyTime } from "../model/node/steady-time.ts";
import type { Clock } from "../platform/clock.ts";

/** How far the leader's clock may differ from the other clocks before it counts as wrong. */
const STRAY_MILLIS_MAX = 10_000;

/**
 * The rate of log time while it is ahead of the agreed time because a clock was set back. It must
 * keep advancing, since retries wait for it, but slowly enough for the clocks to catch up.
 */
const PACE_AHEAD = 0.9;

/** An older reading has no vote, because that clock may have been set since. */
const FRESH_MILLIS_MAX = 5_000;

/** A member's clock reading, and when it was received. */
type Heard = { readonly clockAt: UnixMillis; readonly monotonicMillis: number };

export type StrayClock = { readonly peer: PeerId; readonly aheadMillis: number };

export type ClockAgreement = {
  /** The voters whose clocks differ from the majority's or, without one, from the median. */
  readonly strayClocks: readonly StrayClock[];
  /** The clocks differ and no majority agrees, so the time is unknown. */
  readonly areClocksSplit: boolean;
};

/** The current time on a voter's clock, as computed from its last message. */
type Reading = { readonly peer: PeerId; readonly at: number; readonly isFresh: boolean };

/**
 * The timestamp source for entries: the leader's clock, or the majority's if that differs. It never
 * falls below a time already stamped or applied, and never stops. Timestamps in the log are
 * permanent, so one wrong clock must not move them hours ahead.
 *
 * For example, the clocks of three voters show 12:00:00, 12:00:01 and, on the leader, 15:00:00. Two
 * agree, so entries get the median, 12:00:01. If only the leader and the first voter have been heard,
 * no majority agrees. Entries then get at most 12:00:10, the earliest clock plus the tolerance.
 * A time that is too early only delays a retry, but one that is too late would expire jobs.
 */
export class LogTime {
  readonly #self: PeerId;
  readonly #clock: Clock;
  readonly #heard = new Map<PeerId, Heard>();
  #voters: readonly PeerId[];
  readonly #steady: SteadyTime;

  constructor(options: {
    readonly self: PeerId;
    readonly clock: Clock;
    readonly voters: readonly PeerId[];
  }) {
    const { self, clock, voters } = options;
    this.#self = self;
    this.#clock = clock;
    this.#voters = voters;
    this.#steady = new SteadyTime(0 as UnixMillis, clock.monotonicMillis(), PACE_AHEAD);
  }

  /** `clockAt` is 0 when the peer did not report its clock. */
  hear(peer: PeerId, clockAt: UnixMillis): void {
    if (clockAt === 0) return;
    this.#heard.set(peer, { clockAt, monotonicMillis: this.#clock.monotonicMillis() });
  }

  onVoters(voters: readonly PeerId[]): void {
    this.#voters = voters;
  }

  /** The timestamp for a new entry, given that the last applied entry has `appliedAt`. */
  at(appliedAt: UnixMillis): UnixMillis {
    return this.#steady.at(Math.max(this.#safeTime(), appliedAt), this.#clock.monotonicMillis());
  }

  /** Like `at`, for a follower. It keeps no trace of its clock, which may be wrong, for its later term. */
  estimate(appliedAt: UnixMillis): UnixMillis {
    const steady = this.#steady.at(appliedAt, this.#clock.monotonicMillis());
    return Math.floor(Math.max(this.#safeTime(), steady)) as UnixMillis;
  }

  /** The time by the clocks. Unlike log time, it goes back when they are corrected. */
  agreed(): UnixMillis {
    const clocks = this.#clocks();
    return Math.floor(this.#majorityTime(clocks) ?? this.#bounded(clocks)) as UnixMillis;
  }

  /** How far log time is ahead of every known clock; 0 if clocks may differ by that much. */
  aheadMillis(appliedAt: UnixMillis): number {
    const latest = Math.max(this.#clock.now(), ...this.#clocks().map(({ at }) => at));
    // The own clock is no floor here: a follower's may be wrong, and the follower may lead later.
    const at = this.#steady.at(appliedAt, this.#clock.monotonicMillis());
    const aheadMillis = Math.round(at - latest);
    return aheadMillis > STRAY_MILLIS_MAX ? aheadMillis : 0;
  }

  agreement(): ClockAgreement {
    const clocks = this.#clocks();
    const hasMajority = this.#majorityTime(clocks) !== null;
    const compared = hasMajority ? clocks.filter(({ isFresh }) => isFresh) : clocks;
    const median = medianOf(compared) ?? 0;
    const strayClocks = compared
      .filter(({ at }) => !agree(at, median))
      .map(({ peer, at }) => ({ peer, aheadMillis: Math.round(at - median) }));
    return { strayClocks, areClocksSplit: !hasMajority && strayClocks.length > 0 };
  }

  /** Without a majority, the earliest clock counts: a timestamp that is too late cannot be undone. */
  #safeTime(): number {
    const clocks = this.#clocks();
    const latest = Math.min(...clocks.map(({ at }) => at)) + STRAY_MILLIS_MAX;
    return this.#majorityTime(clocks) ?? Math.min(this.#bounded(clocks), latest);
  }

  /** Null unless a majority of the voters agrees. The own clock is preferred, being the steadiest. */
  #majorityTime(clocks: readonly Reading[]): number | null {
    const fresh = clocks.filter(({ isFresh }) => isFresh);
    const median = medianOf(fresh);
    if (median === null) return null;
    if (fresh.filter(({ at }) => agree(at, median)).length * 2 <= this.#voters.length) return null;
    const own = this.#clock.now();
    return agree(own, median) ? own : median;
  }

  /** The own clock, kept near the median of the known ones, however few they are. */
  #bounded(clocks: readonly Reading[]): number {
    const own = this.#clock.now();
    const median = medianOf(clocks) ?? own;
    return Math.min(Math.max(own, median - STRAY_MILLIS_MAX), median + STRAY_MILLIS_MAX);
  }

  #clocks(): readonly Reading[] {
    const monotonicMillis = this.#clock.monotonicMillis();
    return this.#voters.flatMap((peer): Reading[] => {
      if (peer === this.#self) return [{ peer, at: this.#clock.now(), isFresh: true }];
      const heard = this.#heard.get(peer);
      if (heard === undefined) return [];
      const ageMillis = monotonicMillis - heard.monotonicMillis;
      return [{ peer, at: heard.clockAt + ageMillis, isFresh: ageMillis <= FRESH_MILLIS_MAX }];
    });
  }
}

const agree = (a: number, b: number): boolean => Math.abs(a - b) <= STRAY_MILLIS_MAX;

/** The earlier of two medians; null without clocks. */
function medianOf(clocks: readonly Reading[]): number | null {
  const sorted = clocks.map(({ at }) => at).sort((a, b) => a - b);
  return sorted[Math.floor((sorted.length - 1) / 2)] ?? null;
}
