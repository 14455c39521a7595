import { unreachable } from "../lib/assert.ts";
import { err, ok } from "../lib/result.ts";
import type { Index, PeerId, Term } from "../model/ids.ts";
import type { Done } from "../platform/completion.ts";
import type { ConfOp, ConfState, ProposeError, Raft } from "../raft/types.ts";
import type { Applied, MembershipFailure, ProposeFailure } from "./replica.ts";

/** A pending request to change the membership. */
export type MembershipChange = {
  readonly changes: readonly ConfOp[];
  readonly expiresAtMillis: number;
  readonly done: Done<Index, MembershipFailure>;
};

type UnderWay = MembershipChange & { readonly index: Index; readonly term: Term };

/** The confirming entry had no effect, and this node may still lead. */
const MAY_TRY_AGAIN: ReadonlySet<ProposeFailure["kind"]> = new Set(["overloaded", "transferring"]);

/**
 * Changes queued behind the one in progress would be rejected anyway, so a small limit suffices.
 */
const WAITING_MAX = 16;

/**
 * Membership changes of the Raft group. A change is complete once a later entry commits under the
 * resulting configuration (contract 18); until then the old members are still needed. That entry is
 * proposed here as soon as the final configuration is active, so an idle cluster need not wait.
 */
export class Membership {
  readonly #self: PeerId;
  #requested: MembershipChange[] = [];
  #underWay: UnderWay[] = [];
  /** Changes whose final configuration is active, and which the next entry confirms. */
  #unconfirmed: UnderWay[] = [];

  constructor(self: PeerId) {
    this.#self = self;
  }

  /** Returns false when too many changes are waiting. */
  add(change: MembershipChange): boolean {
    if (this.#requested.length >= WAITING_MAX) return false;
    this.#requested.push(change);
    return true;
  }

  get isRequested(): boolean {
    return this.#requested.length > 0;
  }

  /** Covers only changes that have been proposed. */
  get unansweredCount(): number {
    return this.#underWay.length + this.#unconfirmed.length;
  }

  /** Proposes the requested changes. Call it in the proposal phase of a turn. */
  proposeAll(raft: Raft): void {
    const requested = this.#requested;
    this.#requested = [];
    for (const change of requested) this.#propose(raft, change);
  }

  /** The configuration `conf` is active, and everything up to `commit` is committed. */
  onConf(conf: ConfState, commit: Index): void {
    if (conf.votersOutgoing.length > 0) return;
    const isFinal = ({ index }: UnderWay): boolean => index <= commit;
    this.#unconfirmed.push(...this.#underWay.filter(isFinal));
    this.#underWay = this.#underWay.filter((change) => !isFinal(change));
  }

  get needsEntry(): boolean {
    return this.#unconfirmed.length > 0;
  }

  /** Returns a callback that answers the changes confirmed by an entry proposed now. */
  beginConfirming(): Done<Applied, ProposeFailure> {
    const changes = this.#unconfirmed;
    this.#unconfirmed = [];
    return (proposed) => {
      if (proposed.ok) {
        for (const { done } of changes) done(ok(proposed.value.index));
      } else if (MAY_TRY_AGAIN.has(proposed.error.kind)) {
        this.#unconfirmed.push(...changes);
      } else {
        for (const { done } of changes) done(err({ kind: "indefinite" }));
      }
    };
  }

  /** The core knows that this entry can never commit. */
  drop(index: Index, term: Term): void {
    const dropped = this.#underWay.filter((one) => one.index === index && one.term === term);
    this.#underWay = this.#underWay.filter((one) => !dropped.includes(one));
    for (const { done } of dropped) done(err({ kind: "dropped" }));
  }

  /** A snapshot replaces the log up to `index`, so the outcome of changes in it is unknown. */
  overtake(index: Index): void {
    const overtaken = this.#underWay.filter((one) => one.index <= index);
    this.#underWay = this.#underWay.filter((one) => one.index > index);
    for (const { done } of overtaken) done(err({ kind: "indefinite" }));
  }

  expire(nowMillis: number): void {
    const isLate = (change: MembershipChange): boolean => change.expiresAtMillis <= nowMillis;
    const late = [...this.#underWay, ...this.#unconfirmed].filter(isLate);
    if (late.length === 0) return;
    this.#underWay = this.#underWay.filter((change) => !isLate(change));
    this.#unconfirmed = this.#unconfirmed.filter((change) => !isLate(change));
    for (const { done } of late) done(err({ kind: "indefinite" }));
  }

  /** This node will not learn the outcome of the pending changes soon, if ever. */
  leaveOpen(): void {
    this.expire(Number.POSITIVE_INFINITY);
  }

  abandon(): void {
    this.leaveOpen();
    for (const { done } of this.#requested.splice(0)) done(err({ kind: "stopped" }));
  }

  #propose(raft: Raft, change: MembershipChange): void {
    const { changes, done } = change;
    if (changes.some(({ op, id }) => id === this.#self && op !== "voter")) {
      done(err({ kind: "own-seat" }));
      return;
    }
    const context = new Uint8Array(0);
    const result = raft.proposeConf({ changes, transition: "auto", context });
    if (result.ok) this.#underWay.push({ ...change, index: result.first, term: result.term });
    else done(err(toMembershipFailure(result.reason, result.leader)));
  }
}

function toMembershipFailure(reason: ProposeError, leader: PeerId): MembershipFailure {
  switch (reason) {
    case "not-leader":
    case "not-member":
      return { kind: "not-leader", leader };
    case "transferring":
      return { kind: "transferring", leader };
    case "conf-pending":
    case "conf-invalid":
    case "learner-behind":
      return { kind: reason };
    case "halted":
      return { kind: "stopped" };
    case "too-large":
      return { kind: "conf-invalid" };
    case "uncommitted-limit":
    case "apply-lag":
      return { kind: "overloaded" };
    default:
      return unreachable(reason);
  }
}
