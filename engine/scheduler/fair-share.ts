import { freeParallel } from "../state/arrays/max-parallel.ts";
import type { ClusterView, Job } from "../state/cluster-state.ts";
import type { Assignment } from "../state/command.ts";
import { QUOTA, type Quota, quotaOf, quotaSubjectsOf } from "../state/quotas/quota.ts";
import type { Capacity } from "./capacity.ts";
import { closedTo } from "./feasibility.ts";
import { machineSlots } from "./machine-slots.ts";

const NONE: readonly string[] = [];

/**
 * Decides which users and projects may start another job in this plan. Quotas and an array's
 * `max_parallel` are hard limits. With fair shares, those above their share come last: they get what
 * is left, without preemption.
 *
 * A plan passes through the queue twice. The first pass stops each user at her share. The second,
 * after `giveTheRest`, ignores shares, so that they never leave a slot idle.
 *
 * For example, there are 12 slots, and Ann has the share 2 and Bob the share 1. If both have many
 * jobs, the first pass starts 8 of Ann's and 4 of Bob's. If Ann has only 3, the second pass gives
 * the remaining 5 slots to Bob. When she submits more, she gets his slots as his jobs end.
 */
export class FairShare {
  readonly #view: ClusterView;
  readonly #capacities: readonly Capacity[];
  /** By array. */
  readonly #machineSlots = new Map<string, number>();
  readonly #quotas: ReadonlyMap<string, Quota>;
  /** Jobs assigned by this plan and by the one still being committed. */
  readonly #given = new Map<string, number>();
  /** Jobs per share; null if no shares are set. */
  #jobsPerShare: number | null;
  /** For a forecast: the users whose jobs have all ended. */
  readonly #finishedUsers = new Set<string>();
  #isSharing = true;

  constructor(view: ClusterView, capacities: readonly Capacity[], inFlight: readonly Assignment[]) {
    this.#view = view;
    this.#capacities = capacities;
    this.#quotas = view.records(QUOTA);
    this.#jobsPerShare = this.#quotas.size === 0 ? null : this.#jobsForOne();
    for (const { jobId } of inFlight) {
      const job = view.jobs.get(jobId);
      if (job?.state === "pending") this.take(job);
    }
  }

  get hasShares(): boolean {
    return this.#jobsPerShare !== null;
  }

  mayHaveMore(job: Job): boolean {
    if (this.#freeParallel(job) <= 0) return false;
    return this.#subjectsOf(job).every(
      (subject) =>
        this.#freeQuota(subject) > 0 && (!this.#isSharing || this.#freeShare(subject) > 0),
    );
  }

  take(job: Job): void {
    for (const limit of this.#limitsOf(job))
      this.#given.set(limit, (this.#given.get(limit) ?? 0) + 1);
  }

  /** For a forecast: the job ends. */
  release(job: Job): void {
    for (const limit of this.#limitsOf(job))
      this.#given.set(limit, (this.#given.get(limit) ?? 0) - 1);
  }

  /** For a forecast: the user has no waiting jobs. Once none runs, the others divide the share. */
  retire(principal: string): void {
    if (this.#jobsPerShare === null || this.#running(principal) > 0) return;
    this.#finishedUsers.add(principal);
    this.#jobsPerShare = this.#jobsForOne();
  }

  /** The hard limits that keep the job from getting a slot: quota subjects, and its array. */
  limitsReached(job: Job): readonly string[] {
    const reached = this.#subjectsOf(job).filter((subject) => this.#freeQuota(subject) <= 0);
    return this.#freeParallel(job) > 0 ? reached : [...reached, arrayOf(job)];
  }

  countsAgainst(job: Job, limit: string): boolean {
    return this.#limitsOf(job).includes(limit);
  }

  /** Possible after a quota was lowered. */
  isAboveQuota(job: Job): boolean {
    return this.#subjectsOf(job).some((subject) => this.#freeQuota(subject) < 0);
  }

  isAboveShare(job: Job): boolean {
    return this.#subjectsOf(job).some((subject) => this.#freeShare(subject) < 0);
  }

  /** Ends the fair-share pass. Returns false if shares held no job back. */
  giveTheRest(): boolean {
    const wasShared = this.#isSharing && this.#jobsPerShare !== null;
    this.#isSharing = false;
    return wasShared;
  }

  #subjectsOf(job: Job): readonly string[] {
    return this.#quotas.size === 0 ? NONE : quotaSubjectsOf(job);
  }

  #limitsOf(job: Job): readonly string[] {
    const subjects = this.#subjectsOf(job);
    return arrayOf(job) === "" ? subjects : [...subjects, arrayOf(job)];
  }

  #freeParallel(job: Job): number {
    const array = job.links?.array ?? "";
    if (array === "") return Number.POSITIVE_INFINITY;
    const slots = this.#machineSlots.get(array) ?? machineSlots(job, this.#capacities);
    this.#machineSlots.set(array, slots);
    const free = Math.min(
      freeParallel(this.#view, job),
      slots - this.#view.owners.runningElements(array),
    );
    return free - (this.#given.get(array) ?? 0);
  }

  #freeQuota(subject: string): number {
    const limit = quotaOf(this.#quotas, subject)?.running || Number.POSITIVE_INFINITY;
    return limit - this.#running(subject);
  }

  #freeShare(subject: string): number {
    const quota = quotaOf(this.#quotas, subject);
    // A project has a share only if one was configured.
    const isShared = subject.startsWith("user/") || (quota?.share ?? 0) > 0;
    if (this.#jobsPerShare === null || !isShared) return Number.POSITIVE_INFINITY;
    return this.#jobsPerShare * shareOf(quota) - this.#running(subject);
  }

  #running(subject: string): number {
    return this.#view.owners.of(subject).running + (this.#given.get(subject) ?? 0);
  }

  #jobsForOne(): number | null {
    if (!this.#quotas.values().some(({ share }) => share > 0)) return null;
    let shares = 0;
    for (const subject of this.#view.owners.all()) {
      if (this.#finishedUsers.has(subject)) continue;
      if (subject.startsWith("user/")) shares += shareOf(quotaOf(this.#quotas, subject));
    }
    const common = this.#capacities.filter(({ node }) => node.owner === undefined);
    const jobs = common.reduce((sum, capacity) => sum + jobsWhenFull(capacity), 0);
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
    1 - capacity.memory.freeBytes / memoryBytes,
  );
  return held / taken;
}

const shareOf = (quota: Quota | undefined): number => quota?.share || 1;

const arrayOf = ({ links }: Job): string => links?.array ?? "";
