import { addCount } from "../../lib/collections/add-count.ts";
import type { JobId } from "../../model/ids.ts";
import type { Attempt, Job, QueuedJob } from "../cluster-state.ts";
import { isQueued } from "../jobs/attempts/assigned-ahead.ts";
import { isJobFinished } from "../jobs/attempts/attempt-lifecycle.ts";
import { isElement } from "../jobs/job-kinds.ts";
import { quotaSubjectsOf } from "../quotas/quota.ts";
import { OwnerTurns } from "./owner-turns.ts";

/** Jobs of one user, or of one project. */
export type OwnersJobs = {
  /** Unfinished jobs. An array counts as one, regardless of its elements. */
  readonly live: number;
  /** Jobs that hold a slot. */
  readonly running: number;
};

const NOTHING: OwnersJobs = { live: 0, running: 0 };

/**
 * Job counts per user and project. Derived from job changes, and not stored. Mutable; owned by the
 * state store.
 */
export class JobOwners {
  readonly turns = new OwnerTurns();
  readonly #jobs = new Map<string, { live: number; running: number }>();

  readonly #elements = new Map<JobId, number>();

  of(subject: string): OwnersJobs {
    return this.#jobs.get(subject) ?? NOTHING;
  }

  /** All subjects that have an unfinished job. */
  all(): Iterable<string> {
    return this.#jobs.keys();
  }

  /** The elements of an array that hold a slot. */
  runningElements(array: JobId): number {
    return this.#elements.get(array) ?? 0;
  }

  note(before: Job | null, job: QueuedJob): void {
    const isCounted = (one: Job): boolean => !isJobFinished(one) && !isElement(one);
    const live = Number(isCounted(job)) - Number(before !== null && isCounted(before));
    const running = Number(isOnNode(job)) - Number(before !== null && isOnNode(before));
    this.#countJob(job, live, running);
    if (running > 0 && job.anchor === undefined) this.turns.take(job);
    if (live < 0 && this.#jobs.has(job.principal)) this.turns.forgetArray(job);
    else if (live < 0) this.turns.forgetOwner(job.principal);
  }

  /** The job of a queued attempt is assigned, but holds no slot. */
  noteAttempt(before: Attempt | undefined, attempt: Attempt, job: Job): void {
    const wasQueued = before !== undefined && isQueued(before);
    this.#countJob(job, 0, Number(wasQueued) - Number(isQueued(attempt)));
  }

  #countJob(job: Job, live: number, running: number): void {
    if (live === 0 && running === 0) return;
    for (const subject of quotaSubjectsOf(job)) this.#count(subject, live, running);
    if (job.links?.array) addCount(this.#elements, job.links.array, running);
  }

  #count(subject: string, live: number, running: number): void {
    const jobs = this.#jobs.get(subject);
    if (jobs === undefined) {
      this.#jobs.set(subject, { live, running });
      return;
    }
    jobs.live += live;
    jobs.running += running;
    if (jobs.live === 0 && jobs.running === 0) this.#jobs.delete(subject);
  }
}

const isOnNode = ({ state, run }: Job): boolean =>
  (state === "assigned" || state === "running") && run !== null && run.attempt > 0;
