import type { Lease } from "../../platform/task-host.ts";

/**
 * How far the lease has run out. `none`: it holds. `term`: tasks that the cluster may run again
 * must end. `kill`: they must be gone.
 */
export type LeaseState =
  | { readonly kind: "holds"; readonly untilBootMillis: number }
  | { readonly kind: "term"; readonly untilBootMillis: number }
  | { readonly kind: "kill" };

/** The leader is asked several times within this part of a lease. */
const ASKING_SHARE = 3;

/**
 * The right of this machine to run what the cluster may run elsewhere. Counts from the send time
 * of the newest answered heartbeat, on the clock that counts suspend; without one it does not hold.
 */
export class LeaseWatch {
  #lease: Lease | null;
  /** Before this moment the machine may have been paused, for nobody knows how long. */
  #doubtedAt = Number.NEGATIVE_INFINITY;

  constructor(lease: Lease | null = null) {
    this.#lease = lease;
  }

  get lease(): Lease | null {
    return this.#lease;
  }

  /** Answers may arrive late and in any order: only a newer heartbeat extends the lease. */
  renew(lease: Lease): void {
    const known = this.#lease;
    if (known === null || lease.sentAtBootMillis > known.sentAtBootMillis) this.#lease = lease;
  }

  /** Only the leader knows how long that was: what was sent before does not count until it is asked. */
  doubt(bootMillis: number): void {
    this.#doubtedAt = bootMillis;
  }

  stateAt(bootMillis: number): LeaseState {
    if (this.#lease === null) return { kind: "kill" };
    const { sentAtBootMillis, termAfterMillis, killAfterMillis } = this.#lease;
    const askedUntil = this.#isDoubted(this.#lease)
      ? this.#doubtedAt + termAfterMillis / ASKING_SHARE
      : Number.POSITIVE_INFINITY;
    const termAt = Math.min(sentAtBootMillis + termAfterMillis, askedUntil);
    if (bootMillis < termAt) return { kind: "holds", untilBootMillis: termAt };
    const killAt = termAt + killAfterMillis - termAfterMillis;
    if (bootMillis < killAt) return { kind: "term", untilBootMillis: killAt };
    return { kind: "kill" };
  }

  /** Whether something may start. What runs has a little longer, until the leader has answered. */
  holdsAt(bootMillis: number): boolean {
    if (this.#lease === null || this.#isDoubted(this.#lease)) return false;
    return this.stateAt(bootMillis).kind === "holds";
  }

  #isDoubted({ sentAtBootMillis }: Lease): boolean {
    return sentAtBootMillis < this.#doubtedAt;
  }
}
