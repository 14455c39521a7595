import { type Index, NOBODY, type PeerId } from "../../model/ids.ts";
import type { TransportEvent } from "../../platform/transport.ts";
import type { Raft, RoleChange } from "../../raft/types.ts";
import type { ReplicaOptions } from "../replica.ts";
import { FastFailover } from "./fast-failover.ts";

type LinkEvent = Exclude<TransportEvent, { kind: "message" | "removed-by" }>;

/** Triggers an election in the core before the timeout expires (contract 17, `FastFailover`). */
export class ElectionTrigger {
  readonly #raft: Raft;
  readonly #self: PeerId;
  readonly #campaigns: boolean;
  readonly #failover: FastFailover;
  readonly #onDue: () => void;
  /** Null once the node has been allowed to campaign, or has had a leader. */
  #mayCampaign: (() => boolean) | null;
  #mayElectFastAtStart = true;

  /** `onDue` wakes the loop, which then calls `onTurn`. */
  constructor(options: ReplicaOptions, raft: Raft, onDue: () => void) {
    const { timers, random } = options.platform;
    this.#raft = raft;
    this.#self = options.peerId;
    this.#campaigns = options.campaigns !== false;
    this.#failover = new FastFailover({ timers, random, onDue });
    this.#onDue = onDue;
    this.#mayCampaign = options.mayCampaign ?? null;
  }

  /** While held, the core must get no ticks. It still votes and follows. */
  get isHeld(): boolean {
    return this.#mayCampaign !== null;
  }

  /** A held node polls `mayCampaign` at every tick. */
  get quietTicks(): number {
    return this.isHeld ? 0 : this.#raft.quietTicks();
  }

  /** The peers that `mayCampaign` waits for are known only once the committed log is applied. */
  onApplied(index: Index): void {
    if (this.#mayCampaign === null || index < this.#raft.commit || !this.#mayCampaign()) return;
    this.#mayCampaign = null;
    this.#onDue();
  }

  /** Skips the election timeout when the leader's process is known to be gone. */
  onLink(event: LinkEvent, role: RoleChange): void {
    this.#failover.onLink(event);
    const { leader, term } = this.#raft.status();
    if (leader !== NOBODY && leader !== this.#self && this.#failover.isLost(leader)) {
      this.#raft.input({ kind: "forget-leader" });
      this.#failover.startPreVotes(leader, term);
    }
    this.atStart(role);
  }

  /** A newly started node starts a pre-vote as soon as it reaches a quorum. */
  atStart(role: RoleChange): void {
    if (!this.#mayElectFastAtStart || role.leader !== NOBODY) return;
    const { conf, term } = this.#raft.status();
    const { voters } = conf;
    if (!voters.includes(this.#self)) return;
    const isReached = (voter: PeerId) => voter === this.#self || this.#failover.isOpen(voter);
    if (voters.filter(isReached).length * 2 <= voters.length) return;
    this.#mayElectFastAtStart = false;
    this.#failover.startPreVotes(NOBODY, term);
  }

  onTurn(): void {
    if (this.isHeld) return;
    const isDue = this.#failover.takeCampaign(() => this.#raft.status());
    if (isDue && this.#campaigns) this.#raft.input({ kind: "campaign" });
  }

  onRole(role: RoleChange): void {
    if (role.leader === NOBODY) return;
    this.#mayCampaign = null;
    this.#mayElectFastAtStart = false;
    this.#failover.stop();
  }

  stop(): void {
    this.#failover.stop();
  }
}
