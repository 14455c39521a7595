import type { ClusterView, Job } from "../state/cluster-state.ts";
import type { Assignment } from "../state/command.ts";
import { QUOTA, type Quota, quotaOf, quotaSubjectsOf } from "../state/quotas/quota.ts";
import type { Capacity } from "./capacity.ts";
import { closedTo } from "./feasibility.ts";

/**
 * Decides which users and projects may start another job in this plan. Quotas are hard limits. With
 * fair shares, those above their share come last: they get what is left, without preemption.
 */
export class FairShare {
  readonly #view: ClusterView;
  readonly #quotas: ReadonlyMap<string, Quota>;
  /** Jobs assigned by this plan and by the one still being committed. */
  readonly #given = new Map<string, number>();
  /** Jobs per share; null if no shares are set, or in the pass for those above their share. */
  #jobsPerShare: number | null;

  constructor(view: ClusterView, capacities: readonly Capacity[], inFlight: readonly Assignment[]) {
    this.#view = view;
    this.#quotas = view.records(QUOTA);
    this.#jobsPerShare = this.#quotas.size === 0 ? null : this.#jobsForOne(capacities);
    if (this.#quotas.size === 0) return;
    for (const { jobId } of inFlight) {
      const job = view.jobs.get(jobId);
      if (job?.state === "pending") this.take(job);
    }
  }

  mayHaveMore(job: Job): boolean {
    return (
      this.#quotas.size === 0 || quotaSubjectsOf(job).every((subject) => this.#hasRoom(subject))
    );
  }

  take(job: Job): void {
    if (this.#quotas.size === 0) return;
    for (const subject of quotaSubjectsOf(job))
      this.#given.set(subject, (this.#given.get(subject) ?? 0) + 1);
  }

  #hasRoom(subject: string): boolean {
    const quota = quotaOf(this.#quotas, subject);
    const running = this.#view.owners.of(subject).running + (this.#given.get(subject) ?? 0);
    if (quota !== undefined && quota.running > 0 && running >= quota.running) return false;
    // A project has a share only if one was configured.
    const isShared = subject.startsWith("user/") || (quota?.share ?? 0) > 0;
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

  #jobsForOne(capacities: readonly Capacity[]): number | null {
    let isShared = false;
    for (const { share } of this.#quotas.values()) isShared ||= share > 0;
    if (!isShared) return null;
    let shares = 0;
    for (const subject of this.#view.owners.all()) {
      if (subject.startsWith("user/")) shares += shareOf(quotaOf(this.#quotas, subject));
    }
    const jobs = capacities.reduce((sum, capacity) => sum + jobsWhenFull(capacity), 0);
    return jobs / Math.max(1, shares);
  }
}

/** The node's slot count, or fewer if its current jobs use up CPU or memory sooner. */
function jobsWhenFull(capacity: Capacity): number {
  const { slots, cpuMillis, memoryBytes } = capacity.node;
  const held = slots - capacity.freeSlots;
  if (closedTo(capacity) !== null) return held;
  if (held <= 0) return slots;
  const taken = Math.max(
    held / slots,
    1 - capacity.freeCpuMillis / cpuMillis,
    1 - capacity.freeMemoryBytes / memoryBytes,
  );
  return held / taken;
}

const shareOf = (quota: Quota | undefined): number => quota?.share || 1;
