import type { Index, JobId } from "../../../../engine/model/ids.ts";
import { type Checker, must } from "../../checker.ts";

const NAME = "held jobs wait";

/** After a hold is acknowledged, no later entry starts the job until it is released. */
export function heldJobsWait(): Checker {
  const held = new Map<JobId, Index>();
  const fences = new Map<JobId, number>();
  const check = (jobId: JobId): void => {
    const since = held.get(jobId);
    const fence = fences.get(jobId) ?? 0;
    const isWrong = since !== undefined && fence > since;
    must(!isWrong, NAME, () => `${jobId} is held since index ${since}, and starts by ${fence}`);
  };
  return {
    name: NAME,
    onTaskStarted: ({ jobId, fence }) => {
      fences.set(jobId, fence);
      check(jobId);
    },
    onAcked: (index, what) => {
      if (what.kind !== "held") return;
      held.set(what.jobId, index);
      check(what.jobId);
    },
    onReleasing: (jobId) => {
      held.delete(jobId);
    },
  };
}
