import type { Job } from "../../../client/client.ts";

/**
 * Returns a test for finished jobs and elements that a later run in `jobs` replaces. A job whose
 * rerun was removed, or is not loaded, stays listed.
 */
export const replacedTest =
  (jobs: ReadonlyMap<string, Job>) =>
  ({ finishedAt, newerRun = "" }: Job): boolean =>
    finishedAt > 0 && jobs.has(newerRun);
