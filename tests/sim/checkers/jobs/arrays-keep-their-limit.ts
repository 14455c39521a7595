import type { JobId } from "../../../../engine/model/ids.ts";
import { isListedAtStart } from "../../../../engine/model/job-fields/items-from.ts";
import { arraySize } from "../../../../engine/state/arrays/arrays.ts";
import type { Job, JobState } from "../../../../engine/state/cluster-state.ts";
import { QUEUED_PER_SLOT_MAX } from "../../../../engine/state/jobs/attempts/assigned-ahead.ts";
import { isJobFinished } from "../../../../engine/state/jobs/attempts/attempt-lifecycle.ts";
import { isElement } from "../../../../engine/state/jobs/job-kinds.ts";
import { specOf } from "../../../../engine/state/jobs/spec-of.ts";
import { type Checker, must } from "../../checker.ts";

const NAME = "arrays keep their limit";

type Elements = {
  readonly size: number;
  readonly limit: number;
  readonly live: Map<number, JobId>;
  readonly ended: Map<number, JobState>;
};

/**
 * An array begins with at most `max_parallel` elements (`tasksKeepLimits` checks those that run).
 * It finishes after its last element, and unless it was
 * cancelled, every index has finished exactly once by then.
 */
export function arraysKeepTheirLimit(): Checker {
  const arrays = new Map<JobId, Elements>();
  const onSubmitted = (id: JobId, { spec }: Job): void => {
    const { array } = specOf(spec);
    // `fanOutHappensOnce` checks arrays whose size is not known at submission.
    if (array === null || isListedAtStart(array)) return;
    const limit = array.maxParallel || Number.POSITIVE_INFINITY;
    arrays.set(id, { size: arraySize(array), limit, live: new Map(), ended: new Map() });
  };
  const onElement = (id: JobId, state: JobState, { links }: Job): void => {
    const array = links === null || links.array === "" ? undefined : arrays.get(links.array);
    if (links === null || array === undefined) return;
    const { index } = links;
    const { live, ended, limit } = array;
    must(!ended.has(index), NAME, () => `${id}: index ${index} comes again`);
    if (isJobFinished({ state })) {
      ended.set(index, state);
      live.delete(index);
      return;
    }
    live.set(index, id);
    const max = ended.size === 0 ? limit : limit * (1 + QUEUED_PER_SLOT_MAX);
    must(live.size <= max, NAME, () => `${id} is one more than the ${limit} of its array`);
  };
  const onEnd = (
    { id, reason, spec }: Job,
    state: JobState,
    { size, live, ended }: Elements,
  ): void => {
    must(live.size === 0, NAME, () => `${id} is over before its index ${[...live.keys()]}`);
    if (state === "cancelled" || reason === "dependency") return;
    const failed = [...ended.values()].filter((end) => end === "failed").length;
    const hasStopped = failed >= (specOf(spec).array?.maxFailures ?? Number.POSITIVE_INFINITY);
    must(
      hasStopped || ended.size === size,
      NAME,
      () => `${id} is over after ${ended.size} of ${size}`,
    );
    const isWhole = [...ended.values()].every((end) => end === "completed");
    must(isWhole === (state === "completed"), NAME, () => `${id} is ${state}: ${[...ended]}`);
  };
  return {
    name: NAME,
    onJobState: (jobId, state, job) => {
      if (job === undefined) return;
      if (isElement(job)) {
        onElement(jobId, state, job);
        return;
      }
      const known = arrays.get(jobId);
      if (known === undefined) onSubmitted(jobId, job);
      else if (isJobFinished({ state })) onEnd(job, state, known);
    },
  };
}
