import type { ClusterView } from "../../../../engine/state/cluster-state.ts";
import { isJobFinished } from "../../../../engine/state/jobs/attempts/attempt-lifecycle.ts";

/**
 * Once the cluster is well every job comes to its end: those of a flow, the elements of an array, and
 * what nobody was told of. Names one that has not; empty = there is none.
 */
export function whatStays({ counts, jobs }: ClusterView): string {
  if (counts.pending + counts.assigned + counts.running === 0) return "";
  const open = [...jobs.values()].find((job) => !isJobFinished(job));
  return `${open?.id} is ${open?.state} ${open?.reason}`;
}
