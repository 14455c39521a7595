import { TransientMap } from "../lib/collections/transient-map.ts";
import { err, ok } from "../lib/result.ts";
import { type Index, NOBODY, type Term } from "../model/ids.ts";
import type { Done } from "../platform/completion.ts";
import type { RoleChange } from "../raft/types.ts";
import type { Applied, ProposeFailure } from "./replica.ts";

type Waiter = {
  readonly term: Term;
  readonly expiresAtMillis: number;
  readonly done: Done<Applied, ProposeFailure>;
};

/**
 * Tracks the callers waiting for each (index, term). There is one record per proposal and no timer:
 * all have the same timeout, so the map's insertion order is also the expiry order.
 */
export class Waiters {
  readonly #byIndex = new TransientMap<Index, Waiter>();

  get size(): number {
    return this.#byIndex.size;
  }

  add(index: Index, waiter: Waiter): void {
    // Our entry from an earlier term was at this index. It is gone from this log, but a node that
    // still has it may lead next, so its outcome is unknown.
    this.#take(index)?.done(err({ kind: "indefinite" }));
    this.#byIndex.set(index, waiter);
  }

  /**
   * Reports that the entry at `applied.index` was applied here. A different term means that ours
   * was overwritten. Returns the waiter for exactly this entry.
   */
  settle(applied: Applied): Waiter | null {
    const waiter = this.#take(applied.index);
    if (waiter === undefined) return null;
    const isSameTerm = waiter.term === applied.term;
    waiter.done(isSameTerm ? ok(applied) : err({ kind: "dropped" }));
    return isSameTerm ? waiter : null;
  }

  /** The core knows that this entry can never commit. */
  drop(index: Index, term: Term): void {
    if (this.#byIndex.get(index)?.term !== term) return;
    this.#take(index)?.done(err({ kind: "dropped" }));
  }

  /** A snapshot hides the outcome of entries up to `index`; callers must look it up by ID. */
  overtake(index: Index): void {
    for (const [at, waiter] of this.#byIndex) {
      if (at > index) continue;
      this.#byIndex.delete(at);
      waiter.done(err({ kind: "indefinite" }));
    }
  }

  expire(nowMillis: number): void {
    for (const [index, waiter] of this.#byIndex) {
      if (waiter.expiresAtMillis > nowMillis) break;
      this.#byIndex.delete(index);
      waiter.done(err({ kind: "indefinite" }));
    }
  }

  /** This node will not learn the outcome of its proposals soon, if ever. */
  abandon(): void {
    this.expire(Number.POSITIVE_INFINITY);
  }

  #take(index: Index): Waiter | undefined {
    const waiter = this.#byIndex.get(index);
    if (waiter !== undefined) this.#byIndex.delete(index);
    return waiter;
  }
}

/**
 * No leader can report the outcome of this node's proposals: it stepped down by itself, or has
 * heard no leader for an election timeout. If it voted for another node, it will know soon.
 */
export const knowsNoSuccessor = (next: RoleChange, last: RoleChange): boolean =>
  next.leader === NOBODY && (next.role !== "follower" || next.term === last.term);
