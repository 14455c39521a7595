import { quorumWarning } from "../../../engine/model/node/drain-request.ts";

export type NodeState = {
  readonly nodeId: string;
  /** A learner counts as a worker, because it has no vote. */
  readonly role: "worker" | "voter" | "leader";
  /** For a voter: it has stored the latest write. */
  readonly isUp: boolean;
  /** It is up, and has a driver if it needs one. */
  readonly isHealthy: boolean;
  readonly isDrained: boolean;
  readonly isLeaving: boolean;
  /** Equal for the nodes of one machine; empty if unknown. */
  readonly machine: string;
};

/** What goes down: only a node's agent, whose tasks keep running, or its machine. */
export type Outage = "agent" | "machine";

export type Obstacle = { readonly reason: string; readonly hint: string };

type RollingPlan = {
  readonly order: readonly string[];
  readonly blocked: ReadonlyMap<string, Obstacle>;
};

/** With fewer voters, no server can restart while the others keep a quorum. */
const REDUNDANT_VOTERS_MIN = 3;

/** The order in which to restart nodes, assuming that each returns, and those that must stay up. */
export function planRolling(
  nodes: readonly NodeState[],
  pending: ReadonlySet<string>,
  outage: Outage,
): RollingPlan {
  const ranks = new Map(nodes.map((node) => [node.nodeId, rank(node)]));
  const sorted = [...pending].sort((a, b) => (ranks.get(a) ?? 0) - (ranks.get(b) ?? 0));
  const order: string[] = [];
  const blocked = new Map<string, Obstacle>();
  let expected = nodes;
  for (const nodeId of sorted) {
    const obstacle = findObstacle(expected, nodeId, outage);
    if (obstacle !== null) {
      blocked.set(nodeId, obstacle);
      continue;
    }
    order.push(nodeId);
    expected = expected.map((node) => (node.nodeId === nodeId ? { ...node, isUp: true } : node));
  }
  return { order, blocked };
}

/** Why this node must not go down now; null if it may. */
export function findObstacle(
  nodes: readonly NodeState[],
  nodeId: string,
  outage: Outage,
): Obstacle | null {
  const node = nodes.find((one) => one.nodeId === nodeId);
  if (node === undefined || node.isLeaving) {
    return { reason: `${nodeId} is leaving the cluster`, hint: "see: nl cluster members" };
  }
  const neighbour = nodes.find((one) => one !== node && one.machine === node.machine);
  if (outage === "machine" && node.machine !== "" && neighbour !== undefined) {
    const reason = `${nodeId} shares its machine with ${neighbour.nodeId}`;
    return { reason, hint: "drain its nodes, and reboot it yourself" };
  }
  const reason = quorumWarning(votersOf(nodes), [nodeId]);
  if (reason === "") return null;
  if (isRedundant(nodes)) {
    return {
      reason,
      hint: "start the servers that are down, or remove them: nl cluster leave NODE",
    };
  }
  // An agent returns before the leases of other nodes expire. A machine does not.
  if (outage === "agent" || nodes.length === 1) return null;
  return { reason, hint: "use three servers, or reboot it yourself after nl cluster pause --wait" };
}

export const isRedundant = (nodes: readonly NodeState[]): boolean =>
  votersOf(nodes).length >= REDUNDANT_VOTERS_MIN;

const votersOf = (nodes: readonly NodeState[]): readonly NodeState[] =>
  nodes.filter(({ role }) => role !== "worker");

/**
 * A worker that can run a job is the cheapest and most complete trial. A voter that is down precedes
 * the others, which may need its vote. Taking the leader last saves elections.
 */
function rank({ role, isUp, isHealthy, isDrained }: NodeState): number {
  if (role === "worker") return isHealthy && !isDrained ? 0 : 1;
  if (role === "voter") return isUp ? 3 : 2;
  return 4;
}
