import type { JobId } from "../../../../engine/model/ids.ts";
import type { Dependency } from "../../../../engine/model/job-spec.ts";
import type { JobState } from "../../../../engine/state/cluster-state.ts";
import { isJobFinished } from "../../../../engine/state/jobs/attempts/attempt-lifecycle.ts";
import { isElement } from "../../../../engine/state/jobs/job-kinds.ts";
import { specOf } from "../../../../engine/state/jobs/spec-of.ts";
import { type Checker, must } from "../../checker.ts";

const NAME = "jobs wait for others";

/**
 * A job gets a node only when all that it waits for has ended as it needs, and fails for want of that
 * only when something has ended otherwise.
 */
export function jobsWaitForOthers(): Checker {
  const ended = new Map<JobId, JobState>();
  const isMet = ({ job, when }: Dependency): boolean => {
    const end = ended.get(job as JobId);
    return end !== undefined && (when === "any" || (end === "completed") === (when === "success"));
  };
  return {
    name: NAME,
    onJobState: (jobId, state, job) => {
      if (isJobFinished({ state })) ended.set(jobId, state);
      if (job === undefined || isElement(job)) return;
      const isGivenUp = state === "failed" && job.reason === "dependency";
      if (state !== "assigned" && !isGivenUp) return;
      const { after } = specOf(job.spec);
      const unmet = after.filter((dependency) => !isMet(dependency));
      if (state === "assigned") {
        must(unmet.length === 0, NAME, () => `${jobId} begins before ${unmet[0]?.job} has ended`);
      } else {
        const isFinished = unmet.some((dependency) => ended.has(dependency.job as JobId));
        must(isFinished, NAME, () => `${jobId} is given up though it may still run`);
      }
    },
  };
}
