import type { PeerId, UnixMillis } from "../model/ids.ts";
import { SteadyTime } from "../model/steady-time.ts";
import type { Clock } from "../platform/clock.ts";

/** How far the leader's clock may differ from the other clocks before it counts as wrong. */
const STRAY_MILLIS_MAX = 10_000;

/**
 * The rate of log time while it is ahead of the agreed time because a clock was set back. It must
 * keep advancing, since retries wait for it, but slowly enough for the clocks to catch up.
 */
const PACE_AHEAD = 0.9;

/** A member's clock reading, and when it was received. */
type Heard = { readonly clockAt: UnixMillis; readonly monotonicMillis: number };

export type StrayClock = { readonly peer: PeerId; readonly aheadMillis: number };

/**
 * The timestamp source for entries: the leader's clock, bounded by the clocks of a quorum. It never
 * falls below a time already stamped or applied, and never stops. Timestamps in the log are
 * permanent, so one wrong clock must not move them hours ahead.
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
    return this.#steady.at(Math.max(this.agreed(), appliedAt), this.#clock.monotonicMillis());
  }

  /** The time by the clocks. Unlike log time, it goes back when they are corrected. */
  agreed(): UnixMillis {
    const own = this.#clock.now();
    // Applies even without a quorum of clocks, as when a newly added voter has not been heard yet.
    const median = this.#median() ?? own;
    const bounded = Math.min(Math.max(own, median - STRAY_MILLIS_MAX), median + STRAY_MILLIS_MAX);
    return Math.floor(bounded) as UnixMillis;
  }

  /** How far log time is ahead of every known clock; 0 if clocks may differ by that much. */
  aheadMillis(appliedAt: UnixMillis): number {
    const latest = Math.max(this.#clock.now(), ...this.#clocks().map(({ at }) => at));
    // The own clock is no floor here: a follower's may be wrong, and the follower may lead later.
    const at = this.#steady.at(appliedAt, this.#clock.monotonicMillis());
    const aheadMillis = Math.round(at - latest);
    return aheadMillis > STRAY_MILLIS_MAX ? aheadMillis : 0;
  }

  /** The voters whose clocks are wrong, as far as a quorum can tell. */
  strays(): readonly StrayClock[] {
    const median = this.#median();
    const clocks = this.#clocks();
    if (median === null || clocks.length * 2 <= this.#voters.length) return [];
    return clocks
      .map(({ peer, at }) => ({ peer, aheadMillis: Math.round(at - median) }))
      .filter(({ aheadMillis }) => Math.abs(aheadMillis) > STRAY_MILLIS_MAX);
  }

  /** Null while no voter's clock is known. */
  #median(): number | null {
    const clocks = this.#clocks().map(({ at }) => at);
    clocks.sort((a, b) => a - b);
    // Take the earlier of two medians, because a timestamp that is too late cannot be undone.
    return clocks[Math.floor((clocks.length - 1) / 2)] ?? null;
  }

  /** The current time on each voter's clock. */
  #clocks(): readonly { readonly peer: PeerId; readonly at: number }[] {
    const monotonicMillis = this.#clock.monotonicMillis();
    return this.#voters.flatMap((peer) => {
      if (peer === this.#self) return [{ peer, at: this.#clock.now() }];
      const heard = this.#heard.get(peer);
      if (heard === undefined) return [];
      return [{ peer, at: heard.clockAt + monotonicMillis - heard.monotonicMillis }];
    });
  }
}
