import { type NlError, nlError } from "../../model/error-code.ts";
import { OLDEST_LEVEL } from "../../model/feature-level.ts";
import type { NodeId } from "../../model/ids.ts";
import type { ClusterView, NodeRecord } from "../cluster-state.ts";
import type { RegisterNode } from "../command.ts";

/**
 * A node can be below `OLDEST_LEVEL` if it missed a forced raise, or is a personal worker. It gets no
 * attempt, lease or order, so it is lost like an absent node until it registers with a newer nl.
 */

/** A node that has never registered has no level yet. */
export const isOldNode = ({ registered, featureLevel }: NodeRecord): boolean =>
  registered && featureLevel < OLDEST_LEVEL;

export function rejectOldNode(view: ClusterView, nodeId: NodeId): NlError | null {
  const node = view.nodes.get(nodeId);
  return node !== undefined && isOldNode(node) ? tooOld(nodeId, node.version) : null;
}

/** Apply accepts an older personal worker. */
export const rejectOldRegistration = (node: RegisterNode): NlError | null =>
  node.featureLevel < OLDEST_LEVEL ? tooOld(node.nodeId, node.version) : null;

const tooOld = (nodeId: NodeId, version: string): NlError =>
  nlError(
    "refused",
    `node ${nodeId} registered with nl ${version}, which is too old for this cluster`,
    `start it with the cluster's version, or remove it: nl cluster leave ${nodeId}`,
  );
