import { type FailureReport, nodeStatus, type StatusWithCause } from "../model/node/node-status.ts";
import { isEvacuated } from "../state/blobs/evacuation.ts";
import type { ClusterView, NodeRecord } from "../state/cluster-state.ts";
import { awaitsExemptionEnd } from "../state/nodes/lease-exemption.ts";
import { reasonFor } from "./reason-for.ts";

/** What only the leader knows about a node. */
type Contact = {
  readonly suspect: boolean;
  readonly lowOnDisk: boolean;
  readonly lowDiskCause?: string | undefined;
  readonly isPeerDown: boolean;
  readonly failures: FailureReport | undefined;
};

/** A node's status, from the replicated state and the leader's contact with it. */
export const observedStatus = (
  view: ClusterView,
  node: NodeRecord,
  contact: Contact | undefined,
): StatusWithCause =>
  nodeStatus({
    roles: node.roles,
    owner: node.owner,
    drivers: node.drivers,
    drain: node.drain ?? undefined,
    liveness: livenessOf(node, contact),
    eligibility: eligibilityOf(view, node),
    lowDisk: contact?.lowOnDisk ?? false,
    lowDiskCause: contact?.lowDiskCause,
    isPeerDown: contact?.isPeerDown ?? false,
    failures: contact?.failures,
    joining: joining(view, node),
  });

export const livenessOf = (node: NodeRecord, contact: Contact | undefined): string =>
  node.liveness === "alive" && contact?.suspect === true ? "suspect" : node.liveness;

export function eligibilityOf(view: ClusterView, node: NodeRecord): string {
  if (node.drain === null) return "ready";
  return view.liveAttempts(node.id).length === 0 && isEvacuated(view, node)
    ? "drained"
    : "draining";
}

function joining(view: ClusterView, node: NodeRecord): string {
  if (!node.registered) return `it ${reasonFor({ kind: "unregistered" })}`;
  return awaitsExemptionEnd(view, node.id) ? `it ${reasonFor({ kind: "joining" })}` : "";
}
