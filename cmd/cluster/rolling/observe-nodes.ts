import type { Client, Member, Node } from "../../../engine/client/client.ts";
import { machineId } from "../../../engine/model/node/machine-id.ts";
import { nlFailure, orFail } from "../../cli/nl-failure.ts";
import type { NodeState } from "./plan-rolling.ts";

const POLL_MILLIS = 100;
/** A voter has this long to store a write. A new leader also needs time to hear from it. */
const CATCH_UP_MILLIS = 3_000;

/** Call after a write: a server that has just failed still counts as active, but cannot store it. */
export async function observeNodes(client: Client): Promise<readonly NodeState[]> {
  const giveUpAt = performance.now() + CATCH_UP_MILLIS;
  let listed = orFail(await client.listMembers());
  const { index } = listed;
  const isBehind = (member: Member): boolean =>
    member.role === "voter" && !hasStored(member, index);
  while ((listed.joint || listed.members.some(isBehind)) && performance.now() < giveUpAt) {
    await Bun.sleep(POLL_MILLIS);
    listed = orFail(await client.listMembers());
  }
  if (listed.joint) {
    throw nlFailure("wrong_state", "the set of voters is changing", "see: nl cluster members");
  }
  const nodes = new Map(orFail(await client.listNodes()).nodes.map((node) => [node.id, node]));
  // A personal worker that is off must hold up neither the feature level nor a reboot.
  return listed.members
    .filter(({ owner }) => !owner)
    .map((member) => stateOf(member, nodes.get(member.nodeId), index));
}

export const hasStored = ({ role, active, matchIndex }: Member, index: number): boolean =>
  role === "leader" || (active && matchIndex >= index);

function stateOf(member: Member, node: Node | undefined, index: number): NodeState {
  const role = member.role === "leader" || member.role === "voter" ? member.role : "worker";
  const isUp = role === "worker" ? node?.liveness === "alive" : hasStored(member, index);
  return {
    nodeId: member.nodeId,
    role,
    isUp,
    isHealthy: isUp && node !== undefined && (node.slots === 0 || node.drivers.length > 0),
    isDrained: node?.drain !== undefined,
    isLeaving: member.seat === "leaving",
    machine: node === undefined ? "" : machineId(node),
  };
}
