import type { AttemptId, JobId } from "../../../../engine/model/ids.ts";
import { type Checker, must } from "../../checker.ts";

const NAME = "attempts start once";

/** No attempt's program is ever started a second time, on any machine. */
export function attemptsStartOnce(): Checker {
  const byJob = new Map<JobId, Set<AttemptId>>();
  return {
    name: NAME,
    onTaskStarted: ({ attemptId, jobId, nodeId }) => {
      const started = byJob.getOrInsert(jobId, new Set());
      must(!started.has(attemptId), NAME, () => `${attemptId} starts again, on ${nodeId}`);
      started.add(attemptId);
    },
    onIdReused: (jobId) => {
      byJob.delete(jobId);
    },
  };
}
