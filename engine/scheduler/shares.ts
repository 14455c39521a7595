import type { ClusterView, Job } from "../state/cluster-state.ts";
import type { Assignment } from "../state/command.ts";
import { payersOf, QUOTA, type Quota, quotaOf } from "../state/kinds/quota.ts";
import { closedTo } from "./feasibility.ts";
import type { Room } from "./room.ts";

/**
 * Decides which users and projects may start another job in this plan. Quotas are hard limits. With
 * fair shares, those above their share come last: they get what is left, without preemption.
 */
export class Shares {
  readonly #view: ClusterView;
  readonly #quotas: ReadonlyMap<string, Quota>;
  /** Jobs assigned by this plan and by the one still being committed. */
  readonly #given = new Map<string, number>();
  /** Jobs per share; null if no shares are set, or in the pass for those above their share. */
  #jobsPerShare: number | null;

  constructor(view: ClusterView, rooms: readonly Room[], inFlight: readonly Assignment[]) {
    this.#view = view;
    this.#quotas = view.records(QUOTA);
    this.#jobsPerShare = this.#quotas.size === 0 ? null : this.#jobsForOne(rooms);
    if (this.#quotas.size === 0) return;
    for (const { jobId } of inFlight) {
      const job = view.jobs.get(jobId);
      if (job?.state === "pending") this.take(job);
    }
  }

  mayHaveMore(job: Job): boolean {
    return this.#quotas.size === 0 || payersOf(job).every((payer) => this.#hasRoom(payer));
  }

  take(job: Job): void {
    if (this.#quotas.size === 0) return;
    for (const payer of payersOf(job)) this.#given.set(payer, (this.#given.get(payer) ?? 0) + 1);
  }

  #hasRoom(payer: string): boolean {
    const quota = quotaOf(this.#quotas, payer);
    const running = this.#view.owners.of(payer).running + (this.#given.get(payer) ?? 0);
    if (quota !== undefined && quota.running > 0 && running >= quota.running) return false;
    // A project has a share only if one was configured.
    const isShared = payer.startsWith("user/") || (quota?.share ?? 0) > 0;
    return (
      this.#jobsPerShare === null || !isShared || running < this.#jobsPerShare * shareOf(quota)
    );
  }

  /** Ends the fair-share pass. Returns false if shares held no job back. */
  giveTheRest(): boolean {
    const wasShared = this.#jobsPerShare !== null;
    this.#jobsPerShare = null;
    return wasShared;
  }

  #jobsForOne(rooms: readonly Room[]): number | null {
    let isShared = false;
    for (const { share } of this.#quotas.values()) isShared ||= share > 0;
    if (!isShared) return null;
    let shares = 0;
    for (const payer of this.#view.owners.all()) {
      if (payer.startsWith("user/")) shares += shareOf(quotaOf(this.#quotas, payer));
    }
    const jobs = rooms.reduce((sum, room) => sum + jobsWhenFull(room), 0);
    return jobs / Math.max(1, shares);
  }
}

/** The node's slot count, or fewer if its current jobs use up CPU or memory sooner. */
function jobsWhenFull(room: Room): number {
  const { slots, cpuMillis, memoryBytes } = room.node;
  const held = slots - room.freeSlots;
  if (closedTo(room) !== null) return held;
  if (held <= 0) return slots;
  const taken = Math.max(
    held / slots,
    1 - room.freeCpuMillis / cpuMillis,
    1 - room.freeMemoryBytes / memoryBytes,
  );
  return held / taken;
}

const shareOf = (quota: Quota | undefined): number => quota?.share || 1;
