import type { Node as NodeMessage } from "../../../proto/gen/nl/v1/nodes.ts";
import type { NodeContact } from "../../platform/leader-calls.ts";
import { isEvacuated } from "../../state/blobs/evacuation.ts";
import { uncopiedData } from "../../state/blobs/uncopied-data.ts";
import type { ClusterView, NodeRecord } from "../../state/cluster-state.ts";

/** A node as clients see it. `contact` is the leader's contact state; undefined if unknown. */
export function nodeMessage(
  node: NodeRecord,
  view: ClusterView,
  contact: NodeContact | undefined,
): NodeMessage {
  const live = view.liveAttempts(node.id);
  const running = live.filter((attempt) => attempt.state === "running").length;
  return {
    id: node.id,
    peerId: node.peerId,
    roles: [...node.roles],
    rpcAddress: node.rpcAddress,
    httpAddress: node.httpAddress,
    liveness: node.liveness === "alive" && contact?.suspect === true ? "suspect" : node.liveness,
    eligibility: eligibility(view, node, live.length),
    drainDeadlineAt: node.drain?.deadlineAt ?? 0,
    cpuMillis: node.cpuMillis,
    memoryBytes: node.memoryBytes,
    slots: node.slots,
    running,
    // Without queued attempts, because clients show the sum of both as the slots in use.
    assigned: Math.max(0, view.heldOn(node.id).slots - running),
    drivers: [...node.drivers],
    labels: { ...node.labels },
    version: node.version,
    resources: [],
    lowDisk: contact?.lowOnDisk ?? false,
    drain: node.drain ?? undefined,
    uncopiedData: uncopiedData(view, node) || undefined,
    temporary: node.isTemporary || undefined,
    endsAt: node.endsAt || undefined,
    lastHeardMillis: Math.max(0, Math.round(contact?.lastHeardMillis ?? 0)),
  };
}

function eligibility(view: ClusterView, node: NodeRecord, liveAttempts: number): string {
  if (node.drain === null) return "ready";
  return liveAttempts === 0 && isEvacuated(view, node) ? "drained" : "draining";
}
