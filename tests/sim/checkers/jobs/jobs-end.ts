import type { ClusterView } from "../../../../engine/state/cluster-state.ts";
import { isJobFinished } from "../../../../engine/state/jobs/attempts/attempt-lifecycle.ts";

/**
 * In a healthy cluster every job finishes, including flow steps, array elements and unacknowledged
 * submissions. Returns an unfinished job, or an empty string.
 */
export function whatStays({ counts, jobs }: ClusterView): string {
  if (counts.pending + counts.assigned + counts.running === 0) return "";
  const open = [...jobs.values()].find((job) => !isJobFinished(job));
  return `${open?.id} is ${open?.state} ${open?.reason}`;
}
