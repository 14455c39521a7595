import type { GetClusterHealthResponse } from "../../../../proto/gen/compat/conductor.ts";
import { ClusterService } from "../../../../proto/gen/nl/v1/cluster.ts";
import { JobsService, ListJobsRequest } from "../../../../proto/gen/nl/v1/jobs.ts";
import { type Node, NodesService } from "../../../../proto/gen/nl/v1/nodes.ts";
import { ok, type Result } from "../../../lib/result.ts";
import type { NlError } from "../../../model/error-code.ts";
import { type NodeStatus, statusOf } from "../../../model/node/node-status.ts";
import { withoutPersonal } from "../../../model/node/personal-node.ts";
import { type CompatCall, type ConductorHandler, callNativeApi } from "../call-api.ts";

/** Used only to count the dead letters. */
const DEAD_LETTERS = ListJobsRequest.fromPartial({ deadLetters: true, limit: 1, stale: true });

export async function getClusterHealth(
  compatCall: CompatCall,
): Promise<Result<GetClusterHealthResponse, NlError>> {
  const status = await callNativeApi(compatCall, ClusterService.getStatus, {});
  if (!status.ok) return status;
  const workers = await fetchWorkers(compatCall);
  if (!workers.ok) return workers;
  const dead = await callNativeApi(compatCall, JobsService.listJobs, DEAD_LETTERS);
  if (!dead.ok) return dead;
  const { leaderId, nodeId, role, counts } = status.value;
  const leader = workers.value.nodes.find(({ id }) => id === leaderId);
  return ok({
    leaderId,
    leaderAddress: leader?.rpcAddress ?? "",
    isLeader: leaderId === nodeId,
    workerCount: workers.value.workers.length,
    activeWorkerCount: workers.value.workers.filter((one) => workerStatus(one) === "active").length,
    pendingJobs: counts?.pending ?? 0,
    runningJobs: (counts?.running ?? 0) + (counts?.assigned ?? 0),
    dlqJobs: dead.value.total,
    raftState: `${role.charAt(0).toUpperCase()}${role.slice(1)}`,
  });
}

export const listWorkers: ConductorHandler<"listWorkers"> = async (
  compatCall,
  { statusFilter },
) => {
  const found = await fetchWorkers(compatCall);
  if (!found.ok) return found;
  const workers = found.value.workers
    .filter((one) => statusFilter === "" || workerStatus(one) === statusFilter)
    .map((one) => ({
      id: one.id,
      address: one.rpcAddress,
      maxConcurrentJobs: one.slots,
      activeJobs: one.running + one.assigned,
      status: workerStatus(one),
      lastHeartbeat: new Date(compatCall.platform.clock.now() - one.lastHeardMillis),
      capabilities: { ...one.labels, drivers: one.drivers.join(",") },
    }));
  return ok({ workers, total: workers.length });
};

type Found = { readonly nodes: readonly Node[]; readonly workers: readonly Node[] };

export async function fetchWorkers(compatCall: CompatCall): Promise<Result<Found, NlError>> {
  const listed = await callNativeApi(compatCall, NodesService.listNodes, { stale: false });
  if (!listed.ok) return listed;
  const nodes = withoutPersonal(listed.value.nodes);
  return ok({ nodes, workers: nodes.filter(({ roles }) => roles.includes("worker")) });
}

/** Conductor has only three states. It reports a draining node as failed too. */
const WORKER_STATES: Readonly<Record<NodeStatus, "active" | "suspected" | "failed">> = {
  down: "failed",
  suspect: "suspected",
  "no driver": "suspected",
  "disk full": "suspected",
  failing: "active",
  joining: "suspected",
  draining: "failed",
  drained: "failed",
  ready: "active",
  "server only": "failed",
  offline: "failed",
  retired: "failed",
};

const workerStatus = (node: Node): string => WORKER_STATES[statusOf(node).status];
