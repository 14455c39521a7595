import type { Job as JobMessage } from "../../../proto/gen/nl/v1/jobs.ts";
import type { JobId } from "../../model/ids.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { latestRow } from "../reruns/latest-row.ts";
import { ownRuns, RunFinder } from "../reruns/latest-runs.ts";
import { isVisible, type WatchFilter } from "./pending-changes.ts";

/** Which jobs a watch has rows for, and what reruns change in them, in one state of the view. */
export class WatchedRuns {
  readonly #view: ClusterView;
  readonly #filter: WatchFilter;
  readonly #finder: RunFinder;
  #arrays: ReadonlySet<JobId> | null = null;

  constructor(view: ClusterView, filter: WatchFilter) {
    this.#view = view;
    this.#filter = filter;
    this.#finder = new RunFinder(view);
  }

  /** The arrays whose elements are watched, oldest first. */
  get arrays(): ReadonlySet<JobId> {
    if (this.#arrays !== null) return this.#arrays;
    const { array, latestRuns } = this.#filter;
    const job = array === null ? undefined : this.#view.jobs.get(array);
    const runs = job === undefined ? [] : latestRuns ? ownRuns(this.#view, job).all : [job];
    this.#arrays = new Set(runs.map(({ id }) => id));
    return this.#arrays;
  }

  includes(job: Job): boolean {
    if (this.#filter.jobId !== null || isVisible(this.#filter, job)) return true;
    return this.arrays.has(job.links?.array as JobId);
  }

  fields(job: Job): Partial<JobMessage> {
    return this.#filter.latestRuns ? latestRow(this.#view, job, this.#finder) : {};
  }

  /** A rerun also changes the row of the run before it, and that of the newest, which counts it. */
  withAffected(changed: ReadonlySet<JobId>): ReadonlySet<JobId> {
    const { latestRuns, array, jobId } = this.#filter;
    if (!latestRuns || array !== null || jobId !== null) return changed;
    const ids = new Set(changed);
    for (const id of changed) {
      const job = this.#view.jobs.get(id);
      if (job === undefined || job.links === null || job.links.array !== "") continue;
      const runs = this.#finder.all(job);
      const before = runs[runs.findIndex((run) => run.id === id) - 1];
      for (const run of [before, runs.at(-1)]) if (run !== undefined) ids.add(run.id);
    }
    return ids;
  }
}
