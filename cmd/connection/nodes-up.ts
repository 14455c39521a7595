import type { ClusterStatus, Node } from "../../engine/client/client.ts";

type Known = {
  readonly found: ClusterStatus;
  readonly nodes: readonly Node[];
  /** Those whose process is seen to be over: the leader notices an end a little later. */
  readonly ended: readonly string[];
  /** Of another cluster, and without a leader, nobody can tell whether a server is there. */
  readonly isLocal: boolean;
};

/** How many nodes are up, in words, and which are not: servers, and those that only work. */
export function nodesUp({ found, nodes, ended, isLocal }: Known): {
  readonly up: string;
  readonly down: readonly string[];
} {
  const { peers } = found;
  const servers = peers.filter(({ role, nodeId }) => role === "down" || ended.includes(nodeId));
  // One that was emptied before it went away is not missed.
  const workers = nodes.filter(
    ({ roles, liveness, eligibility }) =>
      !roles.includes("server") && !(liveness === "lost" && eligibility === "drained"),
  );
  const lost = workers.filter(({ liveness }) => liveness === "lost").map(({ id }) => id);
  const down = [...servers.map(({ nodeId }) => nodeId), ...lost].sort();
  const unknown = isLocal ? 0 : peers.filter(({ role }) => role === "unknown").length;
  const all = peers.length + workers.length;
  const others = unknown === 0 ? "" : `, ${unknown} unknown`;
  return { up: `${all - down.length - unknown} of ${all} up${others}`, down };
}
