import type { JobId } from "../../../../engine/model/ids.ts";
import { isListedAtStart } from "../../../../engine/model/job-fields/items-from.ts";
import type { JobState } from "../../../../engine/state/cluster-state.ts";
import { isJobFinished } from "../../../../engine/state/jobs/attempts/attempt-lifecycle.ts";
import type { JobLinks } from "../../../../engine/state/jobs/job-fields.ts";
import { specOf } from "../../../../engine/state/jobs/spec-of.ts";
import { type Checker, must } from "../../checker.ts";

const NAME = "fan-out happens once";

type Elements = { readonly count: number; readonly ids: Map<number, JobId> };

/**
 * All elements of an array with `items_from` or `all_nodes` come from the same list, each index has one job, and
 * every index has had one when the array completes or fails because of its elements.
 */
export function fanOutHappensOnce(): Checker {
  const arrays = new Map<JobId, Elements>();
  const onElement = (jobId: JobId, { array, index }: JobLinks, count: number): void => {
    const known = arrays.get(array as JobId) ?? { count, ids: new Map<number, JobId>() };
    arrays.set(array as JobId, known);
    must(known.count === count, NAME, () => `${jobId} comes from another list`);
    const first = known.ids.get(index) ?? jobId;
    must(first === jobId, NAME, () => `${first} and ${jobId} both have index ${index}`);
    known.ids.set(index, jobId);
  };
  const onEnd = (jobId: JobId, state: JobState, count: number): void => {
    const created = arrays.get(jobId)?.ids.size ?? 0;
    const isRight = state === "cancelled" ? created <= count : created === count;
    must(isRight, NAME, () => `${jobId} is ${state} with ${created} of ${count} elements`);
  };
  return {
    name: NAME,
    onJobState: (jobId, state, job) => {
      const array = job && specOf(job.spec).array;
      if (!array || !isListedAtStart(array)) return;
      if (job?.links?.array) onElement(jobId, job.links, array.count);
      else if (isJobFinished({ state })) onEnd(jobId, state, array.count);
    },
  };
}
