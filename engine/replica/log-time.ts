import type { PeerId, UnixMillis } from "../lib/ids.ts";
import { SteadyTime } from "../lib/steady-time.ts";
import type { Clock } from "../platform/clock.ts";

/** So far from the others' clocks may a leader's be before it is wrong. */
const STRAY_MILLIS_MAX = 10_000;

/**
 * How quickly time goes on while the log is ahead of what the clocks agree on, because one was set
 * back: retries wait for it, so it does not stand still; and it will be right again.
 */
const PACE_AHEAD = 0.9;

/** What a member's clock showed, and when that was heard. */
type Heard = { readonly clockAt: UnixMillis; readonly monotonicMillis: number };

export type StrayClock = { readonly peer: PeerId; readonly aheadMillis: number };

/**
 * The time that entries are stamped with: the leader's clock, as far as a quorum's clocks agree
 * with it; never below what was stamped or applied before, and never standing still. What has gone
 * into the log cannot be taken back: one wrong clock must not move it hours ahead.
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

  /** `clockAt` is 0 when the peer did not say. */
  hear(peer: PeerId, clockAt: UnixMillis): void {
    if (clockAt === 0) return;
    this.#heard.set(peer, { clockAt, monotonicMillis: this.#clock.monotonicMillis() });
  }

  onVoters(voters: readonly PeerId[]): void {
    this.#voters = voters;
  }

  /** What an entry of now is stamped with, after one of `appliedAt`. */
  at(appliedAt: UnixMillis): UnixMillis {
    const own = this.#clock.now();
    // Also without a quorum of clocks: a leader has not yet heard from a voter that was just added.
    const median = this.#median();
    const agreed =
      median === null
        ? own
        : Math.min(Math.max(own, median - STRAY_MILLIS_MAX), median + STRAY_MILLIS_MAX);
    return this.#steady.at(Math.max(agreed, appliedAt), this.#clock.monotonicMillis());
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
    // Of two in the middle the earlier: what has been stamped too late cannot be taken back.
    return clocks[Math.floor((clocks.length - 1) / 2)] ?? null;
  }

  /** What the voters' clocks show now. */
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
