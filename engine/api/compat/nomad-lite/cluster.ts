import type {
  DrainNodeResponse,
  GetClusterStatusResponse,
} from "../../../../proto/gen/compat/nomad_lite.ts";
import { ClusterService } from "../../../../proto/gen/nl/v1/cluster.ts";
import { type Job, JobsService } from "../../../../proto/gen/nl/v1/jobs.ts";
import { type Node, NodesService } from "../../../../proto/gen/nl/v1/nodes.ts";
import { err, ok, type Result } from "../../../lib/result.ts";
import type { NlError } from "../../../model/error-code.ts";
import { isUp, statusOf } from "../../../model/node/node-status.ts";
import { withoutPersonal } from "../../../model/node/personal-node.ts";
import { unknownNode } from "../../../state/nodes/rejection.ts";
import {
  type CompatCall,
  callForNumbers,
  callNativeApi,
  type NomadHandler,
  withTimeout,
} from "../call-api.ts";
import { submittedIn, toNomadCommand } from "./log-command.ts";

const LOG_LIMIT = 100;
/** nomad-lite waits as long. */
const DRAIN_MILLIS_MAX = 60_000;
const DRAIN_POLL_MILLIS = 100;

export async function getClusterStatus(
  compatCall: CompatCall,
): Promise<Result<GetClusterStatusResponse, NlError>> {
  const status = await callNativeApi(compatCall, ClusterService.getStatus, {});
  if (!status.ok) return status;
  const listed = await callNativeApi(compatCall, NodesService.listNodes, { stale: true });
  if (!listed.ok) return listed;
  const nodes = withoutPersonal(listed.value.nodes);
  // Only a leader tracks liveness, so without one the records are outdated.
  const hasLeader = status.value.leaderId !== "";
  return ok({
    currentTerm: status.value.term,
    leaderId: nodes.find(({ id }) => id === status.value.leaderId)?.peerId ?? 0,
    nodes: nodes
      .map((node) => ({
        nodeId: node.peerId,
        address: node.rpcAddress,
        isAlive: hasLeader ? isUp(statusOf(node).status) : node.id === compatCall.nodeId,
      }))
      .sort((a, b) => a.nodeId - b.nodeId),
  });
}

export const getRaftLogEntries: NomadHandler<"getRaftLogEntries"> = async (
  compatCall,
  { startIndex, limit },
) => {
  const numbers = await callForNumbers(compatCall);
  if (!numbers.ok) return numbers;
  // nomad-lite lists the log from the first entry; nl defaults to the last entries.
  const request = { startIndex: startIndex || 1, limit: limit || LOG_LIMIT };
  const log = await callNativeApi(compatCall, ClusterService.listLog, request);
  if (!log.ok) return log;
  const { entries, commitIndex, lastIndex, firstAvailableIndex } = log.value;
  const known = { numbers: numbers.value, jobs: await fetchJobs(compatCall, submittedIn(entries)) };
  return ok({
    entries: entries.map((entry) => ({
      index: entry.index,
      term: entry.term,
      command: toNomadCommand(entry, known),
      isCommitted: entry.committed,
    })),
    commitIndex,
    lastLogIndex: lastIndex,
    firstAvailableIndex,
  });
};

async function fetchJobs(
  compatCall: CompatCall,
  ids: readonly string[],
): Promise<ReadonlyMap<string, Job>> {
  const found = ids.map((jobId) =>
    callNativeApi(compatCall, JobsService.getJob, { jobId, stale: true }),
  );
  const jobs = (await Promise.all(found)).flatMap((one) => (one.ok ? (one.value.job ?? []) : []));
  return new Map(jobs.map((job) => [job.id, job]));
}

export const transferLeadership: NomadHandler<"transferLeadership"> = async (
  compatCall,
  { targetNodeId },
) => {
  const numbers = await callForNumbers(compatCall);
  if (!numbers.ok) return numbers;
  const to = targetNodeId === 0 ? "" : numbers.value.named(targetNodeId);
  if (to === undefined) return err(unknownNode(String(targetNodeId)));
  const moved = await callNativeApi(compatCall, ClusterService.transferLeader, { to });
  if (!moved.ok) return moved;
  const { leaderId } = moved.value;
  return ok({
    success: true,
    message: `leadership transferred to node ${leaderId}`,
    newLeaderId: numbers.value.of(leaderId),
  });
};

/** Drains the node that receives the call. Success tells the caller that it is safe to stop it. */
export async function drainNomadNode(
  compatCall: CompatCall,
): Promise<Result<DrainNodeResponse, NlError>> {
  const { nodeId } = compatCall;
  const message = "requested by a nomad-lite client";
  const request = { nodeId, deadlineMillis: 0, message, keepDeadline: true, keepMessage: true };
  const drained = await callNativeApi(compatCall, NodesService.drainNode, request);
  if (!drained.ok) return drained;
  const { clock, timers } = compatCall.platform;
  const deadlineMillis = clock.monotonicMillis() + DRAIN_MILLIS_MAX;
  while (clock.monotonicMillis() < deadlineMillis) {
    const done = await isDrained(withTimeout(compatCall, DRAIN_MILLIS_MAX));
    if (!done.ok) return done;
    if (done.value) return ok({ success: true, message: `undo: nl undrain ${nodeId}` });
    await new Promise<void>((resolve) => timers.after(DRAIN_POLL_MILLIS, resolve));
  }
  const advice = "the drain continues: repeat the command to wait";
  return ok({ success: false, message: `${nodeId} is not drained yet; ${advice}` });
}

/** Whether this node is empty, and has transferred leadership if another server can take it. */
async function isDrained(compatCall: CompatCall): Promise<Result<boolean, NlError>> {
  const status = await callNativeApi(compatCall, ClusterService.getStatus, {});
  if (!status.ok) return status;
  const listed = await callNativeApi(compatCall, NodesService.listNodes, { stale: true });
  if (!listed.ok) return listed;
  const { nodes } = listed.value;
  const isEmpty = nodes.find(({ id }) => id === compatCall.nodeId)?.eligibility === "drained";
  const hasOtherLeader = !["", compatCall.nodeId].includes(status.value.leaderId);
  return ok(isEmpty && (hasOtherLeader || !nodes.some(canLead)));
}

const canLead = ({ roles, liveness, eligibility }: Node): boolean =>
  roles.includes("server") && liveness === "alive" && eligibility === "ready";
