import type { ClusterStatus, Node } from "../../engine/client/client.ts";
import { compareNaturally } from "../../engine/model/node/compare-naturally.ts";
import { isUp, statusOf } from "../../engine/model/node/node-status.ts";
import { statusCounts } from "../../engine/ui/view/node-order.ts";

type Known = {
  readonly found: ClusterStatus;
  readonly nodes: readonly Node[];
  /** Nodes whose process is known to have exited; the leader notices slightly later. */
  readonly ended: readonly string[];
  /** For a remote cluster without a leader, the state of a server cannot be determined. */
  readonly isLocal: boolean;
};

/** A summary of how many servers and workers are up, and the names of those that are down. */
export function nodesUp({ found, nodes, ended, isLocal }: Known): {
  readonly up: string;
  readonly down: readonly string[];
} {
  const { peers } = found;
  const servers = peers.filter(({ role, nodeId }) => role === "down" || ended.includes(nodeId));
  // A worker that was drained before it disappeared does not count as down.
  const listed = nodes
    .map((node) => ({ ...node, ...statusOf(node) }))
    .filter(({ status }) => status !== "retired");
  const workers = listed.filter(({ roles }) => !roles.includes("server"));
  const lost = listed.filter(({ status }) => status === "down").map(({ id }) => id);
  const down = [...new Set([...servers.map(({ nodeId }) => nodeId), ...lost])];
  down.sort(compareNaturally);
  // A suspect node is neither up nor down.
  const silent = listed.filter(({ status }) => !isUp(status)).map(({ id }) => id);
  const notUp = new Set([...down, ...silent]);
  const unknown = isLocal
    ? 0
    : peers.filter(({ role, nodeId }) => role === "unknown" && !notUp.has(nodeId)).length;
  const all = peers.length + workers.length;
  const others = unknown === 0 ? "" : `, ${unknown} unknown`;
  const statuses = listed.filter(({ id }) => !notUp.has(id)).map(({ status }) => status);
  const counts = statuses.every((one) => one === "ready") ? "" : `: ${statusCounts(statuses)}`;
  return { up: `${all - notUp.size - unknown} of ${all} up${others}${counts}`, down };
}
