import type { Member } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { MACHINES_LEVEL } from "../../engine/model/feature-level.ts";
import {
  groupByMachine,
  type PlacedNode,
  SPREAD_MACHINES_MIN,
} from "../../engine/model/node/group-by-machine.ts";

/** The server that keeps a machine's vote depends on which one leads after the restarts. */
export function lostVotes(
  members: readonly Pick<Member, "nodeId" | "role">[],
  nodes: readonly (PlacedNode & { readonly id: string })[],
): readonly string[] {
  const voters = members.filter(({ role }) => role === "voter" || role === "leader");
  const machines = groupByMachine(
    nodes.filter(({ id }) => voters.some((one) => one.nodeId === id)),
  );
  if (machines.length < SPREAD_MACHINES_MIN) return [];
  return machines
    .filter((servers) => servers.length > 1)
    .map((servers) => cleanLine(servers.map(({ id }) => id).join(", ")))
    .map(
      (names) =>
        `at level ${MACHINES_LEVEL}, all but one of ${names} lose their votes, because they share a machine; ` +
        `a quorum then needs ${Math.floor(machines.length / 2) + 1} of the ${machines.length} machines (nl help machines)`,
    );
}
