import type { Node as NodeMessage } from "../../../proto/gen/nl/v1/nodes.ts";
import { usableDrivers } from "../../model/node/registered-drivers.ts";
import type { NodeContact } from "../../platform/leader-calls.ts";
import { eligibilityOf, livenessOf, observedStatus } from "../../scheduler/observed-status.ts";
import { uncopiedData } from "../../state/blobs/uncopied-data.ts";
import type { ClusterView, NodeRecord } from "../../state/cluster-state.ts";
import { NO_DEADLINE } from "../../state/nodes/drain-node.ts";
import type { ApiContext } from "../pipeline/context.ts";

/** A node as clients see it. `contact` is the leader's contact state; undefined if unknown. */
export function nodeMessage(
  node: NodeRecord,
  view: ClusterView,
  contact: NodeContact | undefined,
): NodeMessage {
  const live = view.liveAttempts(node.id);
  const running = live.filter((attempt) => attempt.state === "running").length;
  const held = view.heldOn(node.id);
  const fields = {
    id: node.id,
    peerId: node.peerId,
    roles: [...node.roles],
    rpcAddress: node.rpcAddress,
    httpAddress: node.httpAddress,
    liveness: livenessOf(node, contact),
    eligibility: eligibilityOf(view, node),
    drainDeadlineAt: node.drain?.deadlineAt === NO_DEADLINE ? 0 : (node.drain?.deadlineAt ?? 0),
    cpuMillis: node.cpuMillis,
    memoryBytes: node.memoryBytes,
    slots: node.slots,
    running,
    // Without queued attempts, because clients show the sum of both as the slots in use.
    assigned: Math.max(0, held.slots + held.oversubscribed - running),
    drivers: usableDrivers(node),
    labels: { ...node.labels },
    version: node.version,
    resources: [],
    lowDisk: contact?.lowOnDisk ?? false,
    drain: node.drain ? { ...node.drain, hasDefaultDeadline: node.hasDefaultDeadline } : undefined,
    uncopiedData: uncopiedData(view, node) || undefined,
    temporary: node.isTemporary || undefined,
    owner: node.owner,
    endsAt: node.endsAt || undefined,
    lastHeardMillis: Math.max(0, Math.round(contact?.lastHeardMillis ?? 0)),
  };
  const { status, cause } = observedStatus(view, node, contact);
  return { ...fields, status, statusCause: cause };
}

/** Every node, as this server knows it. */
export function nodeMessages({ replica: { view }, digests }: ApiContext): readonly NodeMessage[] {
  const contacts = digests.contacts();
  return [...view.nodes.values()].map((node) => nodeMessage(node, view, contacts.get(node.id)));
}
