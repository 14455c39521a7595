import type { Job } from "../../../client/client.ts";

/**
 * Returns a test for finished jobs and elements that a later run in `jobs` replaces. A job whose
 * rerun was removed, or is not loaded, stays listed.
 */
export function replacedTest(jobs: ReadonlyMap<string, Job>): (job: Job) => boolean {
  const newest = new Map<number, number>();
  for (const { array, arrayIndex, submittedOrder } of jobs.values()) {
    if (array !== "") newest.set(arrayIndex, Math.max(submittedOrder, newest.get(arrayIndex) ?? 0));
  }
  return ({ array, arrayIndex, submittedOrder, finishedAt, newerRun = "" }) =>
    finishedAt > 0 &&
    (array === "" ? jobs.has(newerRun) : submittedOrder < (newest.get(arrayIndex) ?? 0));
}
