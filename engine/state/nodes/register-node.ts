import { NOBODY, type NodeId, type PeerId } from "../../model/ids.ts";
import { hostNameOf } from "../../model/node/node-labels.ts";
import type { Applying } from "../applying.ts";
import { wasRemoved } from "../cluster/worker-names.ts";
import type { Outcome, RegisterNode, Rejection } from "../command.ts";
import type { LogCommand, WireMessage } from "../log-command.ts";
import { parseEnum } from "../parse-enum.ts";
import type { StateStore } from "../store/state-store.ts";
import { stillAdopted } from "./adopt-retention.ts";
import { reviewExemption } from "./lease-exemption.ts";
import { NODE_ROLES } from "./node-role.ts";
import { personalFields, workersOf } from "./personal-workers.ts";

type RegisterNodeBody = { readonly kind: "register-node"; readonly node: RegisterNode };

export const REGISTER_NODE: LogCommand<RegisterNodeBody, "registerNode"> = {
  kind: "register-node",
  level: 1,
  encode: ({ node }) => registerToWire(node),
  decode: (message) => ({ kind: "register-node", node: registerFromWire(message) }),
  describe: ({ node }) => `register ${node.nodeId} at ${node.rpcAddress}`,
  apply: applyRegisterNode,
};

/**
 * Records a node's identity and capacity, at every start. A known name with a different store id
 * indicates a wiped or copied data directory, and is rejected.
 */
function applyRegisterNode(applying: Applying, command: RegisterNodeBody): Outcome {
  const { node } = command;
  const rejection = rejectionFor(applying.state, node);
  if (rejection !== null) return applying.reject(rejection);

  const known = applying.state.nodes.get(node.nodeId);
  const isTemporary = known?.isTemporary ?? false;
  const { nodeId: id, timeLeftMillis, ...reported } = node;
  applying.putNode({
    id,
    ...reported,
    peerId: known?.peerId ?? node.peerId,
    seat: known?.seat ?? "none",
    liveness: "alive",
    drain: known?.drain ?? null,
    registered: true,
    isTemporary,
    endsAt: isTemporary && timeLeftMillis !== undefined ? applying.at + timeLeftMillis : 0,
    ...(known?.hasDefaultDeadline && { hasDefaultDeadline: true }),
    ...(known?.isPromoted && { isPromoted: true }),
    ...(known && stillAdopted(known, node.labels)),
    ...(known?.owner !== undefined && personalFields(known.owner)),
  });
  reviewExemption(applying);
  return applying.done(known?.registered ?? false);
}

function rejectionFor(state: StateStore, node: RegisterNode): Rejection | null {
  const known = state.nodes.get(node.nodeId);
  // The level rises without personal workers, so they may be older.
  if (node.featureLevel < state.featureLevel && known?.owner === undefined) {
    return { kind: "feature-level", featureLevel: state.featureLevel };
  }
  if (known === undefined) return rejectionForUnknown(state, node);
  const isSame = known.storeId === node.storeId && known.peerId === node.peerId;
  if (!isSame) return { kind: "wrong-store", nodeId: node.nodeId };
  return known.owner === undefined ? null : rejectionForHost(state, known.owner, node);
}

/** A job with `here` names its machine, so it would alternate between two that have one name. */
function rejectionForHost(state: StateStore, owner: string, node: RegisterNode): Rejection | null {
  const namesake = workersOf(state, owner)
    .filter(({ id, registered, seat }) => id !== node.nodeId && registered && seat !== "leaving")
    .find((other) => hostNameOf(other) === hostNameOf(node));
  return namesake === undefined ? null : { kind: "host-taken", nodeId: namesake.id };
}

/** A worker can be added by registering. A server must join first to get its peer id. */
function rejectionForUnknown(
  state: StateStore,
  { nodeId, peerId }: RegisterNode,
): Rejection | null {
  if (wasRemoved(state, nodeId)) return { kind: "removed-node", nodeId };
  if (peerId === NOBODY) return null;
  for (const other of state.commonNodes.values()) {
    if (other.peerId === peerId) return { kind: "wrong-store", nodeId };
  }
  return peerId < state.nextPeerId
    ? { kind: "removed-node", nodeId }
    : { kind: "unknown-node", nodeId };
}

export const registerToWire = (node: RegisterNode): WireMessage<"registerNode"> => ({
  ...node,
  roles: [...node.roles],
  drivers: [...node.drivers],
  labels: { ...node.labels },
});

export const registerFromWire = (node: WireMessage<"registerNode">): RegisterNode => ({
  ...node,
  nodeId: node.nodeId as NodeId,
  peerId: node.peerId as PeerId,
  roles: node.roles.map((role) => parseEnum(NODE_ROLES, role)),
});
