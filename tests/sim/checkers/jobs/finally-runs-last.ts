import type { JobId } from "../../../../engine/model/ids.ts";
import type { Job, JobState } from "../../../../engine/state/cluster-state.ts";
import { isJobFinished } from "../../../../engine/state/jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../../../../engine/state/jobs/spec-of.ts";
import { type Checker, must } from "../../checker.ts";

const NAME = "finally runs last";

/**
 * A `finally` step starts only after every other step of its flow has finished, array elements
 * included. It is cancelled only after that too, and never skipped unless it has a
 * condition. That it starts once and finishes is checked as for every job.
 */
export function finallyRunsLast(): Checker {
  /** By flow: the jobs that are not `finally` steps and have not finished. */
  const open = new Map<string, Set<JobId>>();
  const flows = new Map<JobId, string>();
  const onStep = (job: Job, state: JobState, flow: string): void => {
    const others = open.get(flow) ?? new Set<JobId>();
    open.set(flow, others);
    if (!specOf(job.spec).isFinally) {
      flows.set(job.id, flow);
      others.add(job.id);
    } else if (state !== "pending") {
      must(others.size === 0, NAME, () => `${job.id} is ${state} before ${[...others]} finished`);
      const hasCondition = specOf(job.spec).after.some(({ when }) => when !== "any");
      must(hasCondition || job.reason !== "skipped", NAME, () => `${job.id} is skipped`);
    }
  };
  return {
    name: NAME,
    onJobState: (jobId, state, job) => {
      if (job?.links?.flow) onStep(job, state, job.links.flow);
      if (isJobFinished({ state })) open.get(flows.get(jobId) ?? "")?.delete(jobId);
    },
  };
}
