import type { NodeId, UnixMillis } from "../../model/ids.ts";
import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import type { LogCommand } from "../log-command.ts";

type DrainNode = {
  readonly kind: "drain-node";
  readonly nodeId: NodeId;
  readonly deadlineMillis: number;
  readonly message: string;
};

export const DRAIN_NODE: LogCommand<DrainNode, "drainNode"> = {
  kind: "drain-node",
  wireCase: "drainNode",
  level: 1,
  describe: ({ nodeId, deadlineMillis }) =>
    `drain ${nodeId} within ${Math.round(deadlineMillis / 1000)} s`,
  apply: applyDrainNode,
};

/**
 * Makes the node ineligible for new work, also across leader changes. Draining again moves the
 * deadline. "Drained" is not a stored state: it means that the node has no live attempts and no data to copy.
 */
function applyDrainNode(applying: Applying, command: DrainNode): Outcome {
  const { nodeId } = command;
  const node = applying.state.nodes.get(nodeId);
  if (node === undefined) return { kind: "refused", rejection: { kind: "unknown-node", nodeId } };
  if (node.seat === "leaving") return { kind: "refused", rejection: { kind: "leaving", nodeId } };
  applying.putNode({
    ...node,
    drain: {
      startedAt: node.drain?.startedAt ?? applying.at,
      deadlineAt: (applying.at + command.deadlineMillis) as UnixMillis,
      message: command.message,
      principal: applying.principal,
    },
  });
  return applying.done(node.drain !== null);
}
