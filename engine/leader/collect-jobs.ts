import { RETENTION_LEVEL } from "../model/feature-level.ts";
import type { Index, JobId, UnixMillis } from "../model/ids.ts";
import type { ClusterView, Job } from "../state/cluster-state.ts";
import { finishTime, mayExpire } from "../state/lineage/retention.ts";
import type { ExpiryRule } from "../state/store/expired-jobs.ts";
import type { Leadership } from "./leadership.ts";
import type { LeaderSettings } from "./settings.ts";

/** Applying an entry of this size blocks each node for about 2 ms. */
const JOBS_PER_ENTRY_MAX = 250;
/** Jobs scanned per pass. Jobs that must be kept may precede those that can be deleted. */
const SCAN_MAX = 2_000;

/** Limit on the total size of all job specs. Beyond it, finished jobs are deleted. */
const SPEC_BYTES_MAX = 512 * 1024 * 1024;

/**
 * Deletes finished jobs, oldest first, when they expire or there are too many. It pauses while
 * clocks disagree, because job ages are then unreliable.
 */
export class CollectJobs {
  readonly #leadership: Leadership;
  /** Jobs that ended by this log index are old enough to delete. The next index applies later. */
  #endedBy = 0 as Index;
  #nextEndedBy = 0 as Index;
  /**
   * How many of the oldest jobs to skip, because the last pass found that they are still needed.
   */
  #passed = 0;

  constructor(leadership: Leadership) {
    this.#leadership = leadership;
  }

  start(): void {
    this.#markTime();
    this.#scheduleIn(this.#leadership.options.settings.collectMillis);
  }

  /**
   * Uses the log time and a monotonic clock, because a job's end time comes from its node's clock.
   */
  #markTime(): void {
    const { replica, settings } = this.#leadership.options;
    this.#endedBy = this.#nextEndedBy;
    this.#nextEndedBy = replica.view.appliedIndex;
    this.#leadership.after(settings.endedMillisMin, () => this.#markTime());
  }

  #scheduleIn(millis: number): void {
    this.#leadership.after(millis, () => this.#check());
  }

  #check(): void {
    const { replica, settings } = this.#leadership.options;
    const { collectMillis, collectAgainMillis } = settings;
    const body = this.#due(replica.view);
    if (body === null) {
      this.#scheduleIn(collectMillis);
      return;
    }
    for (const job of body.jobIds) {
      this.#leadership.options.logger.log("debug", "deleting a finished job and its data", {
        job,
        why: body.rule === "age" ? "its retention time has passed" : "too many jobs are stored",
      });
    }
    this.#leadership.propose(body, (proposed) => {
      if (this.#leadership.hasEnded) return;
      const isMore = proposed.ok && body.jobIds.length === JOBS_PER_ENTRY_MAX;
      this.#scheduleIn(isMore ? collectAgainMillis : collectMillis);
    });
  }

  #due(view: ClusterView) {
    const { replica, settings } = this.#leadership.options;
    if (view.featureLevel < RETENTION_LEVEL || this.#endedBy === 0) return null;
    if (replica.status().strayClocks.length > 0) return null;
    const before = (replica.time() - settings.jobsKeptMillis) as UnixMillis;
    const isOld = (job: Job): boolean => finishTime(job) < before;
    const mayGo = (job: Job): boolean => isOld(job) && mayExpire(view, job, before);
    const old = this.#choose(finishedAfter(view, this.#passed), JOBS_PER_ENTRY_MAX, mayGo);
    if (old.length > 0) return collect(old, "age");
    const [next] = finishedAfter(view, this.#passed + SCAN_MAX);
    this.#passed = next !== undefined && isOld(next) ? this.#passed + SCAN_MAX : 0;
    const excess = this.#choose(
      view.finished(),
      Math.min(excessOf(view, settings), JOBS_PER_ENTRY_MAX),
      () => true,
    );
    return excess.length > 0 ? collect(excess, "room") : null;
  }

  #choose(finished: Iterable<Job>, count: number, mayGo: (job: Job) => boolean): readonly JobId[] {
    const chosen: JobId[] = [];
    if (count <= 0) return chosen;
    let scanned = 0;
    for (const job of finished) {
      if (job.updatedIndex <= this.#endedBy && mayGo(job)) chosen.push(job.id);
      scanned += 1;
      if (chosen.length >= count || scanned === SCAN_MAX) break;
    }
    return chosen;
  }
}

const finishedAfter = (view: ClusterView, passed: number): Iterable<Job> =>
  Iterator.from(view.finished()).drop(passed);

const collect = (jobIds: readonly JobId[], rule: ExpiryRule) =>
  ({ kind: "collect-jobs", jobIds, rule }) as const;

function excessOf(
  { counts, jobs, specBytes }: ClusterView,
  { finishedMax, jobsMax }: LeaderSettings,
): number {
  const finished = counts.completed + counts.failed + counts.cancelled;
  const bySpecs = specBytes > SPEC_BYTES_MAX ? JOBS_PER_ENTRY_MAX : 0;
  return Math.max(finished - finishedMax, jobs.size - jobsMax, bySpecs);
}
