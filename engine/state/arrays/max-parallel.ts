import type { ClusterView, Job } from "../cluster-state.ts";
import { specOf } from "../jobs/spec-of.ts";

/** How many more elements of this job's array may hold a slot; infinite for any other job. */
export function freeParallel(view: ClusterView, { links, spec }: Job): number {
  if (links === null || links.array === "") return Number.POSITIVE_INFINITY;
  const limit = specOf(spec).array?.maxParallel || Number.POSITIVE_INFINITY;
  return limit - view.owners.runningElements(links.array);
}
