import { parseAttemptId } from "../model/ids.ts";
import type { ClusterView, Job } from "../state/cluster-state.ts";
import type { AttemptReport } from "../state/command.ts";
import { memoryOf } from "../state/jobs/attempts/grow-memory.ts";
import { capacitiesOf, demandOf } from "./capacity.ts";
import { permanentObstacle } from "./feasibility.ts";

/**
 * Adds to an out-of-memory kill how far the job's memory can grow. The leader decides this, so that
 * the rules of placement are not part of how an entry is applied. A node's own value is dropped.
 */
export function withAvailableMemory(view: ClusterView, report: AttemptReport): AttemptReport {
  if (report.end !== "oom-killed") return report;
  // A follower can run an attempt before the leader has applied the entries that created it.
  const job = view.jobs.get(parseAttemptId(report.attemptId).jobId);
  if (job === undefined) return { ...report, memoryAvailableBytes: largestMemory(view) };
  const memoryAvailableBytes = job.spec.hasMemoryMax ? availableMemory(view, job) : undefined;
  return { ...report, memoryAvailableBytes };
}

const largestMemory = (view: ClusterView): number =>
  Math.max(0, ...view.commonNodes.values().map((node) => node.memoryBytes));

/** Nodes that accept jobs decide. If there is none, the job must wait anyway, so all nodes do. */
function availableMemory(view: ClusterView, job: Job): number | undefined {
  const demand = demandOf(job);
  const all = capacitiesOf({ view });
  const reopened = all.map((one) => ({
    ...one,
    node: { ...one.node, liveness: "alive", drain: null } as const,
  }));
  const suited = [all, reopened]
    .map((capacities) => capacities.filter((one) => permanentObstacle(one, demand) === null))
    .find((capacities) => capacities.length > 0);
  if (suited === undefined) return undefined;
  // The demand also includes the job's /tmp. With `oversubscribe`, it is 0.
  const otherBytes = Math.max(0, demand.memoryBytes - memoryOf(job.spec));
  return Math.max(...suited.map(({ node }) => node.memoryBytes)) - otherBytes;
}
