import { V1_LEVEL } from "../../model/feature-level.ts";
import type { JobId } from "../../model/ids.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { specOf } from "../jobs/spec-of.ts";
import type { ExpiredJobs, RunLink } from "../store/expired-jobs.ts";
import type { StateStore } from "../store/state-store.ts";

/** A rerun of only some elements of an array. */
export const isPartialRun = ({ spec }: Job): boolean => (specOf(spec).array?.only.length ?? 0) > 0;

/** The array of an element, or the job that a rerun repeats. Either may have been deleted. */
export function earlierRun(
  view: Pick<ClusterView, "jobs" | "expired">,
  id: JobId,
): JobId | undefined {
  const job = view.jobs.get(id);
  if (job === undefined) return view.expired(id)?.link?.earlier;
  return job.links?.array || job.links?.rerunOf || undefined;
}

/** The ids, and those of all runs before them, nearest first. */
export function* withEarlierRuns(view: ClusterView, runs: readonly string[]): Generator<JobId> {
  const ids = new Set(runs as readonly JobId[]);
  for (const id of ids) {
    yield id;
    ids.add(earlierRun(view, id) ?? id);
  }
}

/**
 * The link of this job's tombstone. A step has none, because its reruns would then pass for
 * reruns in the earlier flow.
 */
export function linkToRecord(view: ClusterView, job: Job): RunLink | undefined {
  const { id, links } = job;
  if (view.featureLevel < V1_LEVEL || links === null) return undefined;
  const earlier = links.array || (links.flow === "" && links.rerunOf);
  if (!earlier || view.rerunsOf(id).length === 0) return undefined;
  return { earlier, isPartial: links.array !== "" || isPartialRun(job) };
}

/** See `ClusterView.rerunsOf`. A partial rerun is of no use without the full run that it completes. */
export function storedReruns(
  state: Pick<StateStore, "jobs" | "relations" | "orderOf">,
  expired: ExpiredJobs,
  id: JobId,
): readonly JobId[] {
  if (expired.rerunsOf(id).length === 0) return [...state.relations.rerunsOf(id)];
  const reruns: JobId[] = [];
  const reached = new Map([[id, true]]);
  for (const [earlier, hasFullRun] of reached) {
    for (const run of [...state.relations.rerunsOf(earlier), ...expired.rerunsOf(earlier)]) {
      const job = state.jobs.get(run);
      if (job !== undefined && (hasFullRun || !isPartialRun(job))) reruns.push(run);
      else reached.set(run, hasFullRun && expired.get(run)?.link?.isPartial === true);
    }
  }
  return reruns.sort((a, b) => state.orderOf(a) - state.orderOf(b));
}
