import type { Index, JobId, UnixMillis } from "../model/ids.ts";
import type { ClusterView, Job } from "../state/cluster-state.ts";
import { RETENTION_LEVEL } from "../state/feature-level.ts";
import type { ExpiryRule } from "../state/store/expired-jobs.ts";
import type { Leadership } from "./leadership.ts";
import type { LeaderSettings } from "./settings.ts";

/** Of one entry: applying it holds each node for about 2 ms. */
const JOBS_PER_ENTRY_MAX = 250;
/** Looked at in one go: what does not go yet may stand before what does. */
const SCAN_MAX = 2_000;

/** Of all jobs together: beyond it finished ones give way. */
const SPEC_BYTES_MAX = 512 * 1024 * 1024;

/**
 * Lets finished jobs go, the first to end first: when they are old, or when there are too many. It
 * pauses while clocks disagree, for then nobody knows what is old.
 */
export class CollectJobs {
  readonly #leadership: Leadership;
  /** What had ended by then has ended long enough ago; the next one will have in a while. */
  #endedBy = 0 as Index;
  #nextEndedBy = 0 as Index;
  /** So many of the first to end are passed over: the last look found only old ones that are needed. */
  #passed = 0;

  constructor(leadership: Leadership) {
    this.#leadership = leadership;
  }

  start(): void {
    this.#markTime();
    this.#lookIn(this.#leadership.options.settings.collectMillis);
  }

  /** By the log and a monotonic clock: the end of a job is told by the clock of its node. */
  #markTime(): void {
    const { replica, settings } = this.#leadership.options;
    this.#endedBy = this.#nextEndedBy;
    this.#nextEndedBy = replica.view.appliedIndex;
    this.#leadership.after(settings.endedMillisMin, () => this.#markTime());
  }

  #lookIn(millis: number): void {
    this.#leadership.after(millis, () => this.#look());
  }

  #look(): void {
    const { replica, settings } = this.#leadership.options;
    const { collectMillis, collectAgainMillis } = settings;
    const body = this.#due(replica.view);
    if (body === null) {
      this.#lookIn(collectMillis);
      return;
    }
    this.#leadership.propose(body, (proposed) => {
      if (this.#leadership.isOver) return;
      const isMore = proposed.ok && body.jobIds.length === JOBS_PER_ENTRY_MAX;
      this.#lookIn(isMore ? collectAgainMillis : collectMillis);
    });
  }

  #due(view: ClusterView) {
    const { replica, settings } = this.#leadership.options;
    if (view.featureLevel < RETENTION_LEVEL || this.#endedBy === 0) return null;
    if (replica.status().strayClocks.length > 0) return null;
    const before = (replica.time() - settings.jobsKeptMillis) as UnixMillis;
    const isOld = (job: Job): boolean => endOf(job) < before;
    const mayGo = (job: Job): boolean => isOld(job) && view.neededBy(job) === null;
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

/** A node whose clock is far behind must not make its jobs old. */
const endOf = ({ run, submittedAt }: Job): UnixMillis =>
  Math.max(run?.finishedAt ?? 0, submittedAt) as UnixMillis;

function excessOf(
  { counts, jobs, specBytes }: ClusterView,
  { finishedMax, jobsMax }: LeaderSettings,
): number {
  const finished = counts.completed + counts.failed + counts.cancelled;
  const bySpecs = specBytes > SPEC_BYTES_MAX ? JOBS_PER_ENTRY_MAX : 0;
  return Math.max(finished - finishedMax, jobs.size - jobsMax, bySpecs);
}
