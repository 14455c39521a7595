import type { QueuedJob } from "../cluster-state.ts";
import { queuePriority } from "./pending-queue.ts";

/** The jobs of one owner that take a turn together: an array, or all others of one priority. */
export const turnKey = (job: QueuedJob): string => job.links?.array || `${queuePriority(job)}`;

/**
 * The order in which each owner's arrays and other jobs last got an attempt. Local to this process,
 * and not stored: it only guides the scheduler. Mutable; owned by `JobOwners`.
 */
export class OwnerTurns {
  readonly #owners = new Map<string, Map<string, number>>();
  #newest = 0;

  get newest(): number {
    return this.#newest;
  }

  /** Higher for a more recent turn; 0 if there has been none. */
  lastTurn(job: QueuedJob): number {
    return this.#owners.get(job.principal)?.get(turnKey(job)) ?? 0;
  }

  take(job: QueuedJob): void {
    const turns = this.#owners.get(job.principal) ?? new Map<string, number>();
    this.#newest += 1;
    this.#owners.set(job.principal, turns.set(turnKey(job), this.#newest));
  }

  forgetArray({ principal, id }: QueuedJob): void {
    this.#owners.get(principal)?.delete(id);
  }

  forgetOwner(principal: string): void {
    this.#owners.delete(principal);
  }
}
