import type { Lease } from "../../platform/task-host.ts";

/**
 * The stage of lease expiry. `none`: the lease is valid. `term`: tasks that the cluster may rerun
 * must be terminated. `kill`: they must be dead.
 */
export type LeaseState =
  | { readonly kind: "holds"; readonly untilBootMillis: number }
  | { readonly kind: "term"; readonly untilBootMillis: number }
  | { readonly kind: "kill" };

/** The fraction of a lease within which the leader is contacted several times. */
const RECHECK_SHARE = 3;

/**
 * This machine's right to run tasks that the cluster could otherwise run elsewhere. It counts from
 * the send time of the latest acknowledged heartbeat, on a clock that includes suspend. Without
 * such a heartbeat the lease is invalid.
 */
export class LeaseWatch {
  #lease: Lease | null;
  /** Before this time the machine may have been paused for an unknown duration. */
  #doubtedAt = Number.NEGATIVE_INFINITY;

  constructor(lease: Lease | null = null) {
    this.#lease = lease;
  }

  get lease(): Lease | null {
    return this.#lease;
  }

  /** Responses may arrive late and out of order. Only a newer heartbeat extends the lease. */
  renew(lease: Lease): void {
    const known = this.#lease;
    if (known === null || lease.sentAtBootMillis > known.sentAtBootMillis) this.#lease = lease;
  }

  /** Only the leader knows the length of a pause. Earlier heartbeats no longer count. */
  doubt(bootMillis: number): void {
    this.#doubtedAt = bootMillis;
  }

  stateAt(bootMillis: number): LeaseState {
    if (this.#lease === null) return { kind: "kill" };
    const { sentAtBootMillis, termAfterMillis, killAfterMillis } = this.#lease;
    const requestedUntil = this.#isDoubted(this.#lease)
      ? this.#doubtedAt + termAfterMillis / RECHECK_SHARE
      : Number.POSITIVE_INFINITY;
    const termAt = Math.min(sentAtBootMillis + termAfterMillis, requestedUntil);
    if (bootMillis < termAt) return { kind: "holds", untilBootMillis: termAt };
    const killAt = termAt + killAfterMillis - termAfterMillis;
    if (bootMillis < killAt) return { kind: "term", untilBootMillis: killAt };
    return { kind: "kill" };
  }

  /** Whether a task may start. Running tasks get a little longer for the leader to respond. */
  holdsAt(bootMillis: number): boolean {
    if (this.#lease === null || this.#isDoubted(this.#lease)) return false;
    return this.stateAt(bootMillis).kind === "holds";
  }

  #isDoubted({ sentAtBootMillis }: Lease): boolean {
    return sentAtBootMillis < this.#doubtedAt;
  }
}
