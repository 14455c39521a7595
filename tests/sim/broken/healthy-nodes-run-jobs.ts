import { LEADER_DEFAULTS } from "../../../engine/leader/settings.ts";
import type { JobId, NodeId } from "../../../engine/model/ids.ts";
import type { ClusterView, Job } from "../../../engine/state/cluster-state.ts";
import { specOf } from "../../../engine/state/jobs/spec-of.ts";
import { type Checker, must } from "../checker.ts";
import type { Coverage } from "../coverage.ts";
import { FAILS_ON, NEVER_STARTS_ON } from "../node/sim-task.ts";
import { tenth } from "../node/tenth.ts";

const NAME = "a job that has a healthy node runs";

/**
 * A job with one retry fails only if that retry had no healthy node, or waited its whole time for
 * one. The liveness check shows that no job waits for ever. O(assignments × nodes)
 */
export function healthyNodesRunJobs(now: () => number, coverage: Coverage): Checker {
  const { retryWaitMillis } = tenth(LEADER_DEFAULTS);
  const excused = new Set<JobId>();
  return {
    name: NAME,
    onPlan: ({ assignments, trials }, view, suspects) => {
      coverage.trials += trials.length;
      for (const { jobId, nodeId } of assignments) {
        const job = view.jobs.get(jobId);
        if (job === undefined || nodeId !== brokenNodeOf(job) || !job.run?.failures) continue;
        const isLate =
          job.run.cause !== "retry" || now() >= (job.run.notBefore ?? 0) + retryWaitMillis;
        if (isLate || !hasOtherNode(view, nodeId, suspects)) excused.add(jobId);
      }
    },
    onJobState: (jobId, state, job) => {
      if (job === undefined || brokenNodeOf(job) === undefined || job.links?.elements) return;
      if (state === "completed") coverage[job.run?.failures ? "retriedElsewhere" : "spared"] += 1;
      const hasNoRetry = state === "failed" && (job.run?.failures ?? 0) > 1;
      must(!hasNoRetry || excused.has(jobId), NAME, () => `${jobId} failed twice on one node`);
    },
  };
}

function brokenNodeOf({ spec }: Job): string | undefined {
  const { env } = specOf(spec);
  return env[FAILS_ON] ?? env[NEVER_STARTS_ON];
}

const hasOtherNode = (view: ClusterView, broken: NodeId, suspects: ReadonlySet<NodeId>): boolean =>
  view.nodes
    .values()
    .filter(({ id, drain, liveness }) => id !== broken && drain === null && liveness === "alive")
    .some(({ id, drivers }) => drivers.length > 0 && !suspects.has(id));
