import { pollDelayMillis } from "../lib/time/poll-delay.ts";
import { NOBODY, type PeerId } from "../model/ids.ts";
import type { Clock } from "../platform/clock.ts";
import type { Timers } from "../platform/timers.ts";
import type { Successor } from "../platform/transport.ts";
import type { AbsenceStore, Absences } from "../storage/small-files/recovery-files.ts";

export type SuccessionOptions = {
  readonly self: PeerId;
  readonly electionMillis: number;
  readonly store: AbsenceStore;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly isOnlyVoter: () => boolean;
  readonly isPeerUnreachable: () => boolean;
  /** Called at most once. The server must stop before it does anything else. */
  readonly onYield: (reason: string) => void;
};

const POLL_MILLIS = 1_000;
/** The server may have run for this long after it last recorded its presence. */
const UNRECORDED_MILLIS = 2 * POLL_MILLIS;
/** Any live majority elects a leader within this many election timeouts. */
const LEADERLESS_TIMEOUTS = 4;
/** A leader that has not yielded within this many election timeouts was never lost. */
const FOLLOWING_TIMEOUTS = 16;
/** Older periods are forgotten, so a recovery in one of them stops nothing. */
const PERIODS_MAX = 64;

/**
 * Decides whether this server yields to a member that was recovered without it (ADR-0136). It does
 * if it was absent at the time of the recovery, and follows no other leader.
 */
export class Succession {
  readonly #options: SuccessionOptions;
  readonly #startedAtMillis: number;
  #absences: Absences;
  /** Null once this process has had a leader, or if the last presence is unknown. */
  #absentSinceMillis: number | null;
  #leader: PeerId = NOBODY;
  #hasHadLeader = false;
  /** A member that was recovered while this server was absent. */
  #successor: Successor | null = null;
  /** Polls since the successor appeared or the leader changed. A stall does not count. */
  #polls = 0;
  #cancelPoll: () => void = () => {};
  #isStopped = false;

  constructor(options: SuccessionOptions) {
    this.#options = options;
    this.#startedAtMillis = options.clock.monotonicMillis();
    const { periods = [], outlived = [], presentAtMillis = null } = options.store.read() ?? {};
    this.#absences = { periods, outlived };
    this.#absentSinceMillis = presentAtMillis;
    this.#pollLater();
  }

  get hasSuccessor(): boolean {
    return this.#successor !== null;
  }

  onLeader(leader: PeerId): void {
    if (leader === this.#leader || this.#isStopped) return;
    this.#leader = leader;
    this.#polls = 0;
    if (leader !== NOBODY && !this.#hasHadLeader) this.#endAbsence();
    this.#decide();
  }

  /** Every redial repeats the reply. */
  onSuccessor(successor: Successor): void {
    if (this.#isStopped || this.#successor !== null) return;
    if (this.#absences.outlived.includes(successor.storeId)) return;
    if (this.#wasAbsent(successor.ageMillis)) {
      this.#successor = successor;
      this.#polls = 0;
      this.#decide();
    } else if (this.#leader !== NOBODY) this.#outlive(successor);
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelPoll();
  }

  #endAbsence(): void {
    const { periods, outlived } = this.#absences;
    const from = this.#absentSinceMillis;
    const added = from === null ? [] : [[from, this.#options.clock.now()] as const];
    this.#hasHadLeader = true;
    this.#absentSinceMillis = null;
    this.#save({ periods: [...periods, ...added].slice(-PERIODS_MAX), outlived });
  }

  #wasAbsent(ageMillis: number): boolean {
    const { clock } = this.#options;
    if (clock.monotonicMillis() - this.#startedAtMillis > ageMillis) return false;
    const atMillis = clock.now() - ageMillis;
    const isAfter = (fromMillis: number) => fromMillis + UNRECORDED_MILLIS < atMillis;
    if (this.#absentSinceMillis !== null && isAfter(this.#absentSinceMillis)) return true;
    return this.#absences.periods.some(([from, until]) => isAfter(from) && atMillis < until);
  }

  #decide(): void {
    const successor = this.#successor;
    if (successor === null) return;
    const { self, electionMillis, isOnlyVoter, onYield } = this.#options;
    const timeouts = (this.#polls * POLL_MILLIS) / electionMillis;
    if (this.#leader !== NOBODY && this.#leader !== self) {
      if (timeouts >= FOLLOWING_TIMEOUTS) this.#outlive(successor);
    } else if (this.#leader === self || isOnlyVoter() || timeouts >= LEADERLESS_TIMEOUTS) {
      this.stop();
      onYield(whySuperseded(successor));
    }
  }

  #outlive({ storeId }: Successor): void {
    this.#successor = null;
    this.#save({ ...this.#absences, outlived: [...this.#absences.outlived, storeId] });
  }

  #save(absences: Absences): void {
    this.#absences = absences;
    this.#options.store.write(absences);
  }

  /**
   * Only a stopped member can be recovered, so a complete cluster leaves the disk alone. It also
   * proves that any earlier recovery was that of a copy, to which no server must yield.
   */
  #notePresence(): void {
    const { store, isPeerUnreachable } = this.#options;
    if (isPeerUnreachable()) store.touch();
    else if (this.#absences.periods.length > 0) this.#save({ ...this.#absences, periods: [] });
  }

  #pollLater(): void {
    const { timers, clock } = this.#options;
    this.#cancelPoll = timers.after(pollDelayMillis(clock.monotonicMillis(), POLL_MILLIS), () => {
      this.#pollLater();
      if (this.#leader !== NOBODY) this.#notePresence();
      this.#polls += 1;
      this.#decide();
    });
  }
}

const whySuperseded = ({ nodeId, address }: Successor): string =>
  `the cluster was recovered on ${nodeId} (${address}) while this server was down, so both ` +
  "would run every schedule: add this machine there as a new node (nl help standbys)";
