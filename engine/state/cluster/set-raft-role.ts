import { NOBODY } from "../../model/ids.ts";
import type { Applying } from "../applying.ts";
import type { CommandBody, Outcome } from "../command.ts";

type SetRaftRole = Extract<CommandBody, { kind: "set-seat" }>;

/** Records that a server shall vote, or shall not; the leader brings it about. */
export function applySetRaftRole(applying: Applying, command: SetRaftRole): Outcome {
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
