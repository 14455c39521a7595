import type { NodeId } from "../../model/ids.ts";
import type { ClusterView, NodeRecord } from "../../state/cluster-state.ts";

/** The live servers, starting after this one, so that every node computes the same successor. */
export function membersAfter(view: ClusterView, nodeId: NodeId): readonly NodeRecord[] {
  const nodes = [...view.commonNodes.values()].filter(
    ({ id, liveness, roles }) => id !== nodeId && liveness === "alive" && roles.includes("server"),
  );
  const sortKey = (id: NodeId): string => `${id < nodeId ? 1 : 0}${id}`;
  return nodes.sort((left, right) => (sortKey(left.id) < sortKey(right.id) ? -1 : 1));
}
