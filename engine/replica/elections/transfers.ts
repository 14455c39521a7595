import { err, ok } from "../../lib/result.ts";
import type { PeerId, Term } from "../../model/ids.ts";
import type { Done } from "../../platform/completion.ts";
import type { ProgressView, Status, TransferOutcome } from "../../raft/types.ts";

type Transfer = {
  readonly to: PeerId;
  readonly expiresAtMillis: number;
  readonly done: Done<Term, TransferOutcome | "not-leader">;
};

/** Tracks the callers waiting for leadership transfers. */
export class Transfers {
  #waiting: Transfer[] = [];

  get size(): number {
    return this.#waiting.length;
  }

  add(transfer: Transfer): void {
    this.#waiting.push(transfer);
  }

  settle(to: PeerId, outcome: TransferOutcome, term: Term): void {
    const settled = this.#remove((transfer) => transfer.to === to);
    for (const { done } of settled) done(outcome === "done" ? ok(term) : err(outcome));
  }

  expire(nowMillis: number): void {
    if (this.#waiting.length === 0) return;
    const expired = this.#remove((transfer) => transfer.expiresAtMillis <= nowMillis);
    for (const { done } of expired) done(err("timed-out"));
  }

  abandon(): void {
    for (const { done } of this.#remove(() => true)) done(err("lost-leadership"));
  }

  #remove(isWanted: (transfer: Transfer) => boolean): readonly Transfer[] {
    const removed = this.#waiting.filter(isWanted);
    this.#waiting = this.#waiting.filter((transfer) => !isWanted(transfer));
    return removed;
  }
}

/** A follower that has the log but is still loading a snapshot would not campaign. */
const reachOf = ({ match, lag }: ProgressView): number => match - lag;

/** Possible successors: responsive voters that will remain voters, highest applied index first. */
export function successorsOf({ id: self, progress, conf }: Status): readonly PeerId[] {
  return progress
    .filter(({ id, active }) => id !== self && active && conf.voters.includes(id))
    .sort((left, right) => reachOf(right) - reachOf(left) || left.id - right.id)
    .map(({ id }) => id);
}
