import { COPY_LEVEL } from "../../model/feature-level.ts";
import type { NodeId } from "../../model/ids.ts";
import { instanceOf } from "../../model/node/instance.ts";
import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import type { LogCommand } from "../log-command.ts";
import { loseStoppedAttempts } from "./mark-node.ts";

/** Stores that the registered instance of a worker is a copy, until another registers (ADR-0146). */
type RejectInstance = {
  readonly kind: "reject-instance";
  readonly nodeId: NodeId;
  readonly instance: string;
};

export const REJECT_INSTANCE: LogCommand<RejectInstance, "rejectInstance"> = {
  kind: "reject-instance",
  level: COPY_LEVEL,
  describe: ({ nodeId }) => `reject a copy of ${nodeId}`,
  apply: applyRejectInstance,
};

function applyRejectInstance(applying: Applying, { nodeId, instance }: RejectInstance): Outcome {
  const node = applying.state.nodes.get(nodeId);
  if (node === undefined) return applying.reject({ kind: "unknown-node", nodeId });
  if (node.isCopy || instanceOf(node) !== instance) return applying.done(true);
  applying.putNode({ ...node, isCopy: true });
  if (node.liveness === "lost") loseStoppedAttempts(applying, nodeId);
  return applying.done();
}
