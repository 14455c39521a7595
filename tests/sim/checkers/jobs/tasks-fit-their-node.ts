import type { AttemptId, JobId, NodeId } from "../../../../engine/model/ids.ts";
import { specOf } from "../../../../engine/state/jobs/spec-of.ts";
import { type Checker, must } from "../../checker.ts";

const NAME = "tasks fit their node";

/** What every simulated node registers. */
export const NODE_SIZE = { slots: 6, cpuMillis: 4_000 } as const;

/** The tasks that actually run never exceed a node's slots or CPU, unless they oversubscribe it. O(slots) */
export function tasksFitTheirNode(): Checker {
  const cpuOf = new Map<JobId, number>();
  const oversubscribed = new Set<JobId>();
  const running = new Map<NodeId, Map<AttemptId, number>>();
  return {
    name: NAME,
    onJobState: (jobId, state, job) => {
      if (state !== "assigned" || job === undefined) return;
      const { resources, oversubscribe } = specOf(job.spec);
      cpuOf.set(jobId, resources.cpuMillis);
      if (oversubscribe) oversubscribed.add(jobId);
    },
    onTaskStarted: ({ nodeId, attemptId, jobId }) => {
      if (oversubscribed.has(jobId)) return;
      const tasks = running.get(nodeId) ?? new Map<AttemptId, number>();
      running.set(nodeId, tasks.set(attemptId, cpuOf.get(jobId) ?? 0));
      const cpuMillis = tasks.values().reduce((sum, one) => sum + one, 0);
      must(tasks.size <= NODE_SIZE.slots && cpuMillis <= NODE_SIZE.cpuMillis, NAME, () => {
        return `with ${attemptId}, ${nodeId} runs ${tasks.size} tasks of ${cpuMillis} cpu millis`;
      });
    },
    onTaskEnded: ({ nodeId, attemptId }) => {
      running.get(nodeId)?.delete(attemptId);
    },
  };
}
