import { V1_LEVEL } from "../../model/feature-level.ts";
import type { JobId } from "../../model/ids.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { specOf } from "../jobs/spec-of.ts";
import type { ExpiredJobs } from "../store/expired-jobs.ts";
import type { StateStore } from "../store/state-store.ts";

/** A rerun of only some elements of an array. */
export const isPartialRun = ({ spec }: Job): boolean => (specOf(spec).array?.only.length ?? 0) > 0;

/** The array of an element, or the job that a rerun repeats. Either may have been deleted. */
export function earlierRun(
  view: Pick<ClusterView, "jobs" | "expired">,
  id: JobId,
): JobId | undefined {
  const job = view.jobs.get(id);
  if (job === undefined) return view.expired(id)?.rerunOf;
  return job.links?.array || job.links?.rerunOf || undefined;
}

/**
 * The `rerunOf` of this job's tombstone. A step has none, because its reruns would then pass for
 * reruns in the earlier flow.
 */
export function linkToRecord(view: ClusterView, { id, links }: Job): JobId | undefined {
  if (view.featureLevel < V1_LEVEL || !links?.rerunOf || links.flow !== "") return undefined;
  return view.rerunsOf(id).length > 0 ? links.rerunOf : undefined;
}

/** See `ClusterView.rerunsOf`. A partial rerun is of no use without the run that it completes. */
export function storedReruns(
  state: Pick<StateStore, "jobs" | "relations" | "orderOf">,
  expired: ExpiredJobs,
  id: JobId,
): readonly JobId[] {
  const reruns = [...state.relations.rerunsOf(id)];
  if (expired.rerunsOf(id).length === 0) return reruns;
  const skipped = new Set(expired.rerunsOf(id));
  for (const earlier of skipped) {
    for (const run of [...state.relations.rerunsOf(earlier), ...expired.rerunsOf(earlier)]) {
      const job = state.jobs.get(run);
      if (job === undefined || isPartialRun(job)) skipped.add(run);
      else reruns.push(run);
    }
  }
  return reruns.sort((a, b) => state.orderOf(a) - state.orderOf(b));
}
