import type { Job as JobMessage } from "../../../proto/gen/nl/v1/jobs.ts";
import type { JobId } from "../../model/ids.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { otherRuns, ownRuns } from "../../state/lineage/latest-runs.ts";
import { latestRow } from "../reruns/latest-row.ts";
import { isVisible, type WatchFilter } from "./pending-changes.ts";

/** Which jobs a watch has rows for, and what reruns change in them, in one state of the view. */
export class WatchedRuns {
  readonly #view: ClusterView;
  readonly #filter: WatchFilter;
  #arrays: ReadonlySet<JobId> | null = null;

  constructor(view: ClusterView, filter: WatchFilter) {
    this.#view = view;
    this.#filter = filter;
  }

  /** The arrays whose elements are watched, oldest first. */
  get arrays(): ReadonlySet<JobId> {
    if (this.#arrays !== null) return this.#arrays;
    const { array, latestRuns } = this.#filter;
    const job = array === null ? undefined : this.#view.jobs.get(array);
    const runs = job === undefined ? [] : latestRuns ? ownRuns(this.#view, job).jobs : [job];
    this.#arrays = new Set(runs.map(({ id }) => id));
    return this.#arrays;
  }

  includes(job: Job): boolean {
    if (this.#filter.jobId !== null || isVisible(this.#filter, job)) return true;
    return this.arrays.has(job.links?.array as JobId);
  }

  fields(job: Job): Partial<JobMessage> {
    return this.#filter.latestRuns ? latestRow(this.#view, job) : {};
  }

  /** A rerun also changes the row of the run before it, and that of the newest, which counts it. */
  withAffected(changed: ReadonlySet<JobId>): ReadonlySet<JobId> {
    const { latestRuns, array, jobId } = this.#filter;
    if (!latestRuns || jobId !== null) return changed;
    const jobs = [...changed].flatMap((id) => this.#view.jobs.get(id) ?? []);
    const hasRow = (job: Job): boolean =>
      job.links !== null && (array === null ? job.links.array === "" : this.includes(job));
    const others = jobs.filter(hasRow).flatMap((job) => otherRuns(this.#view, job));
    return new Set([...changed, ...others.map(({ id }) => id)]);
  }
}
