import type { Index } from "../model/ids.ts";

type Grant = { readonly sentAtMillis: number; readonly commitIndex: Index };

/** A node whose apply lags by this many heartbeats has no valid lease anyway. */
const AHEAD_MAX = 16;

/**
 * This node may start attempts and kill unknown tasks while it has a valid lease whose commit
 * index it has applied. A newer grant that is not applied yet does not cancel an older one.
 */
export class Lease {
  readonly #termAfterMillis: number;
  #inForce: Grant | null = null;
  /** Grants whose commit index is not applied yet, ordered by send time. */
  #ahead: Grant[] = [];

  constructor(termAfterMillis: number) {
    this.#termAfterMillis = termAfterMillis;
  }

  /** `sentAtMillis` is the send time of the heartbeat, on the clock that includes suspend. */
  grant(grant: Grant): void {
    const newest = this.#ahead.at(-1) ?? this.#inForce;
    if (newest !== null && grant.sentAtMillis <= newest.sentAtMillis) return;
    this.#ahead.push(grant);
    if (this.#ahead.length > AHEAD_MAX) this.#ahead.shift();
  }

  mayAct(nowMillis: number, applied: Index): boolean {
    const reached = this.#ahead.findLast((grant) => grant.commitIndex <= applied);
    if (reached !== undefined) {
      this.#inForce = reached;
      this.#ahead = this.#ahead.filter((grant) => grant.sentAtMillis > reached.sentAtMillis);
    }
    if (this.#inForce === null) return false;
    return nowMillis - this.#inForce.sentAtMillis < this.#termAfterMillis;
  }

  /**
   * Whether this process has ever caught up with the leader's commit index. Until then it may be
   * replaying old state from the log, and must not act on it.
   */
  get hasCaughtUp(): boolean {
    return this.#inForce !== null;
  }

  /** Whether a grant is waiting for entries to be applied. */
  get isAhead(): boolean {
    return this.#ahead.length > 0;
  }
}
