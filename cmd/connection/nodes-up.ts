import type { ClusterStatus, Node } from "../../engine/client/client.ts";
import { compareNaturally } from "../../engine/model/node/compare-naturally.ts";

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
  const workers = nodes.filter(
    ({ roles, liveness, eligibility }) =>
      !roles.includes("server") && !(liveness === "lost" && eligibility === "drained"),
  );
  const lost = workers.filter(({ liveness }) => liveness === "lost").map(({ id }) => id);
  const down = [...servers.map(({ nodeId }) => nodeId), ...lost].sort(compareNaturally);
  const unknown = isLocal ? 0 : peers.filter(({ role }) => role === "unknown").length;
  const all = peers.length + workers.length;
  const others = unknown === 0 ? "" : `, ${unknown} unknown`;
  return { up: `${all - down.length - unknown} of ${all} up${others}`, down };
}
