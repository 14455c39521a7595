import type { NodeId } from "../../model/ids.ts";
import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import type { LogCommand } from "../log-command.ts";

type UndrainNode = {
  readonly kind: "undrain-node";
  readonly nodeId: NodeId;
  /** The node need not be draining. */
  readonly hasFailures?: boolean | undefined;
};

export const UNDRAIN_NODE: LogCommand<UndrainNode, "undrainNode"> = {
  kind: "undrain-node",
  level: 1,
  describe: ({ nodeId }) => `undrain ${nodeId}`,
  apply: applyUndrainNode,
};

/** Cancels a drain: running attempts continue, and the node accepts new work. */
function applyUndrainNode(applying: Applying, command: UndrainNode): Outcome {
  const { nodeId } = command;
  const node = applying.state.nodes.get(nodeId);
  if (node === undefined) return applying.reject({ kind: "unknown-node", nodeId });
  if (node.seat === "leaving") return applying.reject({ kind: "leaving", nodeId });
  if (node.drain === null && command.hasFailures) return applying.done();
  if (node.drain === null) return applying.reject({ kind: "not-draining", nodeId });
  const { hasDefaultDeadline: _, ...undrained } = node;
  applying.putNode({ ...undrained, drain: null });
  return applying.done();
}
