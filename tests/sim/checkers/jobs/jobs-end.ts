import type { ClusterView } from "../../../../engine/state/cluster-state.ts";
import { RUNNING_FLOW } from "../../../../engine/state/flows/flow.ts";
import { isJobFinished } from "../../../../engine/state/jobs/attempts/attempt-lifecycle.ts";

/**
 * In a healthy cluster every job finishes, including flow steps, array elements and unacknowledged
 * submissions. Returns an unfinished job, or an empty string.
 */
export function whatStays(view: ClusterView): string {
  const { counts, jobs } = view;
  if (counts.pending + counts.assigned + counts.running === 0) {
    const [flow] = view.records(RUNNING_FLOW).keys();
    return flow === undefined ? "" : `flow ${flow} is running without a job`;
  }
  const open = [...jobs.values()].find((job) => !isJobFinished(job));
  return `${open?.id} is ${open?.state} ${open?.reason}`;
}
