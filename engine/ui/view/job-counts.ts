import type { ClusterStatus } from "../../client/client.ts";

export type JobCounts = NonNullable<ClusterStatus["counts"]>;

/** Job counts by state, with each array counted once as in job lists. Null if unknown. */
export function wholeJobs({ counts, elements }: ClusterStatus): JobCounts | null {
  if (counts === undefined) return null;
  if (elements === undefined) return counts;
  return {
    pending: counts.pending - elements.pending,
    assigned: counts.assigned - elements.assigned,
    running: counts.running - elements.running,
    completed: counts.completed - elements.completed,
    failed: counts.failed - elements.failed,
    cancelled: counts.cancelled - elements.cancelled,
  };
}

export const totalJobCount = (counts: JobCounts): number =>
  Object.values(counts).reduce((sum, count) => sum + count, 0);
