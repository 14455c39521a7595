import { NOBODY, type NodeId } from "../../model/ids.ts";
import type { Applying } from "../applying.ts";
import type { AssignableRaftRole, Outcome } from "../command.ts";
import type { LogCommand } from "../log-command.ts";
import { parseEnum } from "../parse-enum.ts";

type SetRaftRole = {
  readonly kind: "set-seat";
  readonly nodeId: NodeId;
  readonly seat: AssignableRaftRole;
};

export const SET_RAFT_ROLE: LogCommand<SetRaftRole, "setSeat"> = {
  kind: "set-seat",
  wireCase: "setSeat",
  level: 1,
  decode: ({ nodeId, seat }) => ({
    kind: "set-seat",
    nodeId: nodeId as NodeId,
    seat: parseEnum(["voter", "learner"], seat),
  }),
  describe: ({ nodeId, seat }) => `make ${nodeId} a ${seat}`,
  apply: applySetRaftRole,
};

/** Records whether a server should vote. The leader reconciles the Raft membership. */
function applySetRaftRole(applying: Applying, command: SetRaftRole): Outcome {
  const { nodeId, seat } = command;
  const node = applying.state.nodes.get(nodeId);
  if (node === undefined) return { kind: "refused", rejection: { kind: "unknown-node", nodeId } };
  if (node.peerId === NOBODY) {
    return { kind: "refused", rejection: { kind: "not-a-server", nodeId } };
  }
  if (node.seat === "leaving") return { kind: "refused", rejection: { kind: "leaving", nodeId } };
  if (node.seat === seat) return applying.done(true);
  applying.putNode({ ...node, seat });
  return applying.done();
}
