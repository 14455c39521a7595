import { ExemptionWatch } from "../../model/node/exemption-watch.ts";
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
  readonly #exemption = new ExemptionWatch();
  #lease: Lease | null;
  /** Before this time the machine may have been paused for an unknown duration. */
  #doubtedAt = Number.NEGATIVE_INFINITY;

  /** The exemption of a stored lease is ignored, because its end may not have been stored. */
  constructor(lease: Lease | null = null) {
    this.#lease = lease;
    if (!lease?.exemption?.isExempt) this.#exemption.observe(lease?.exemption);
  }

  get lease(): Lease | null {
    return this.#lease;
  }

  get isExempt(): boolean {
    return this.#exemption.current.isExempt;
  }

  /** Responses may arrive late and out of order. Only a newer heartbeat extends the lease. */
  renew(lease: Lease): void {
    this.#exemption.observe(lease.exemption);
    const known = this.#lease;
    if (known === null || lease.sentAtBootMillis > known.sentAtBootMillis) this.#lease = lease;
  }

  /** Only the leader knows the length of a pause. Earlier heartbeats no longer count. */
  doubt(bootMillis: number): void {
    this.#doubtedAt = bootMillis;
  }

  /** The state for a running task, whose `lost_after` may extend the lease. */
  stateAt(bootMillis: number, lostAfterMillis = 0): LeaseState {
    if (this.isExempt) return { kind: "holds", untilBootMillis: Number.POSITIVE_INFINITY };
    if (this.#lease === null) return { kind: "kill" };
    const { sentAtBootMillis, termAfterMillis, killAfterMillis } = this.#lease;
    const requestedUntil = this.#isDoubted(this.#lease)
      ? this.#doubtedAt + termAfterMillis / RECHECK_SHARE
      : Number.POSITIVE_INFINITY;
    const lengthMillis = Math.max(termAfterMillis, lostAfterMillis);
    const termAt = Math.min(sentAtBootMillis + lengthMillis, requestedUntil);
    if (bootMillis < termAt) return { kind: "holds", untilBootMillis: termAt };
    const killAt = termAt + killAfterMillis - termAfterMillis;
    if (bootMillis < killAt) return { kind: "term", untilBootMillis: killAt };
    return { kind: "kill" };
  }

  /** Whether a new task is accepted. Neither `lost_after` nor the exemption extends this. */
  holdsAt(bootMillis: number): boolean {
    if (this.#lease === null || this.#isDoubted(this.#lease)) return false;
    return bootMillis < this.#lease.sentAtBootMillis + this.#lease.termAfterMillis;
  }

  /** Whether the program of an accepted task may start: whenever it could keep running. */
  mayRunAt(bootMillis: number, lostAfterMillis: number): boolean {
    if (this.#lease !== null && this.#isDoubted(this.#lease)) return this.isExempt;
    return this.stateAt(bootMillis, lostAfterMillis).kind === "holds";
  }

  #isDoubted({ sentAtBootMillis }: Lease): boolean {
    return sentAtBootMillis < this.#doubtedAt;
  }
}
