import type { NodeId } from "../../model/ids.ts";
import type { Applying } from "../applying.ts";
import type { NodeRecord } from "../cluster-state.ts";
import type { Outcome } from "../command.ts";
import { loseAttempt } from "../jobs/attempts/settle-job.ts";
import type { LogCommand } from "../log-command.ts";
import { adoptRetention } from "../nodes/adopt-retention.ts";
import { reviewExemption } from "../nodes/lease-exemption.ts";

type ForgetNode = { readonly kind: "forget-node"; readonly nodeId: NodeId };

export const FORGET_NODE: LogCommand<ForgetNode, "forgetNode"> = {
  kind: "forget-node",
  level: 1,
  describe: ({ nodeId }) => `forget ${nodeId}`,
  apply: applyForgetNode,
};

/**
 * The last step of leaving: deletes the node's record. Only a lost node can still have attempts:
 * those that outlive its lease. They end here, because the node never returns.
 */
function applyForgetNode(applying: Applying, command: ForgetNode): Outcome {
  const { state } = applying;
  const { nodeId } = command;
  const node = state.nodes.get(nodeId);
  if (node === undefined) return applying.reject({ kind: "unknown-node", nodeId });
  if (node.seat !== "leaving") {
    return applying.reject({ kind: "not-leaving", nodeId });
  }
  if (node.liveness === "alive" && state.liveAttempts(nodeId).length > 0) {
    return applying.reject({ kind: "still-working", nodeId });
  }
  endAttempts(applying, node);
  applying.removeNode(node);
  adoptRetention(applying, [node]);
  reviewExemption(applying);
  return applying.done();
}

function endAttempts(applying: Applying, node: NodeRecord): void {
  const detail = `node ${node.id} was removed from the cluster`;
  for (const attempt of applying.state.liveAttempts(node.id))
    loseAttempt(applying, attempt, { kind: "node-removed", detail });
}
