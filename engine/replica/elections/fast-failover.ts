import { NOBODY, type PeerId, type Term } from "../../model/ids.ts";
import type { Random } from "../../platform/random.ts";
import type { Timers } from "../../platform/timers.ts";
import type { TransportEvent } from "../../platform/transport.ts";
import type { Status } from "../../raft/types.ts";

type LinkEvent = Exclude<TransportEvent, { kind: "message" | "removed-by" }>;
type Link = { isOpen: boolean; isDown: boolean };
type Candidacy = Pick<Status, "term" | "votedFor" | "leader">;
type Series = {
  readonly lost: PeerId;
  /** A vote in this term went to the dead leader, or was cast before this node started. */
  readonly sinceTerm: Term;
  leftMillis: number;
  candidacyTimeouts: number;
};

const FIRST_CAMPAIGN_MILLIS_MAX = 50;
const NEXT_CAMPAIGN_MILLIS_MIN = 50;
const SERIES_MILLIS_MAX = 1_000;
/** How many campaign intervals a candidacy may last: this node's, or one that it voted for. */
const CANDIDACY_TIMEOUTS = 2;

/**
 * Starts elections without waiting for the election timeout (contract 17). When the leader's
 * process is gone (no open stream, and a redial refused), the node forgets the leader and starts a
 * pre-vote within 50 ms, repeating it for at most a second until a leader is found. The same
 * applies to a newly started node that reaches a quorum but hears no leader. Nodes that still hear
 * a leader reject pre-votes, so this cannot disturb a healthy cluster.
 */
export class FastFailover {
  readonly #links = new Map<PeerId, Link>();
  readonly #timers: Timers;
  readonly #random: Random;
  readonly #onDue: () => void;
  #series: Series | null = null;
  #cancelTimer: () => void = () => {};
  #isDue = false;

  /** `onDue` wakes the loop, which then calls `takeCampaign`. */
  constructor(options: {
    readonly timers: Timers;
    readonly random: Random;
    readonly onDue: () => void;
  }) {
    this.#timers = options.timers;
    this.#random = options.random;
    this.#onDue = options.onDue;
  }

  onLink(event: LinkEvent): void {
    const link = this.#links.get(event.peer) ?? { isOpen: false, isDown: false };
    this.#links.set(event.peer, link);
    switch (event.kind) {
      case "peer-opened":
        link.isOpen = true;
        link.isDown = false;
        break;
      case "peer-closed":
        link.isOpen = false;
        break;
      case "peer-down":
        link.isDown = true;
        break;
    }
  }

  /** True when the process of `leader` is known to be gone. */
  isLost(leader: PeerId): boolean {
    const link = this.#links.get(leader);
    return link !== undefined && !link.isOpen && link.isDown;
  }

  isOpen(peer: PeerId): boolean {
    return this.#links.get(peer)?.isOpen ?? false;
  }

  /** Starts a series of pre-votes. `lost` is the dead leader, or NOBODY at startup. */
  startPreVotes(lost: PeerId, term: Term): void {
    this.stop();
    this.#series = { lost, sinceTerm: term, leftMillis: SERIES_MILLIS_MAX, candidacyTimeouts: 0 };
    this.#arm(this.#random.below(FIRST_CAMPAIGN_MILLIS_MAX + 1));
  }

  /**
   * Returns true once per interval, when a pre-vote should start. A candidacy in progress is left
   * alone for a while, because another pre-vote would restart it or depose the node being elected.
   * After that, the vote is assumed to be split and the term to have no winner.
   */
  takeCampaign(statusOf: () => Candidacy): boolean {
    if (!this.#isDue) return false;
    this.#isDue = false;
    const { term, votedFor, leader } = statusOf();
    const series = this.#series;
    const isPointless =
      series === null ||
      leader !== NOBODY ||
      series.leftMillis <= 0 ||
      (series.lost !== NOBODY && !this.isLost(series.lost));
    if (isPointless) {
      this.stop();
      return false;
    }
    this.#arm(NEXT_CAMPAIGN_MILLIS_MIN + this.#random.below(NEXT_CAMPAIGN_MILLIS_MIN + 1));
    if (votedFor === NOBODY || term === series.sinceTerm) return true;
    series.candidacyTimeouts += 1;
    if (series.candidacyTimeouts < CANDIDACY_TIMEOUTS) return false;
    series.candidacyTimeouts = 0;
    return true;
  }

  stop(): void {
    this.#cancelTimer();
    this.#cancelTimer = () => {};
    this.#series = null;
    this.#isDue = false;
  }

  #arm(millis: number): void {
    if (this.#series !== null) this.#series.leftMillis -= millis;
    this.#cancelTimer = this.#timers.after(millis, () => {
      this.#isDue = true;
      this.#onDue();
    });
  }
}
