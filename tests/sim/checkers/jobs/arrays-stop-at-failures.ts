import type { JobId } from "../../../../engine/model/ids.ts";
import { specOf } from "../../../../engine/state/jobs/spec-of.ts";
import { type Checker, must } from "../../checker.ts";

const NAME = "arrays stop at max_failures";

/** Once `max_failures` elements of an array have failed, none gets its first attempt. */
export function arraysStopAtFailures(): Checker {
  const failures = new Map<string, number>();
  const assigned = new Set<JobId>();
  return {
    name: NAME,
    onJobState: (jobId, state, job) => {
      const array = job?.links?.array;
      const limit = job && array ? specOf(job.spec).array?.maxFailures : undefined;
      if (array === undefined || limit === undefined) return;
      const failed = failures.get(array) ?? 0;
      if (state === "failed") failures.set(array, failed + 1);
      if (state !== "assigned" || assigned.has(jobId)) return;
      assigned.add(jobId);
      must(failed < limit, NAME, () => `${jobId} starts after ${failed} failures of ${array}`);
    },
  };
}
