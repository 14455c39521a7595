import type { ListMembersResponse } from "../../engine/client/client.ts";
import { ok } from "../../engine/lib/result.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { firstArgument } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { answered, TIMEOUT_ARG, waitLimit } from "../cli/input/wait-timeout.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { withClient } from "../connection/with-client.ts";
import { resolveNodeId } from "../nodes/resolve-node-id.ts";
import { awaitMembers } from "./await-members.ts";

export const clusterPromote = command({
  name: "promote",
  summary: "Promote a learner or standby to a voter once it has caught up",
  operation: "Cluster.PromoteMember",
  examples: ["nl cluster promote n4", "nl cluster promote n4 --timeout 30s"],
  args: {
    timeout: TIMEOUT_ARG,
  },
  positionals: { name: "NODE", min: 1, max: 1 },
  async run(args, world) {
    const name = firstArgument(args);
    const limit = waitLimit(args, world);
    return withClient({ args, world }, async (client) => {
      const nodeId = await answered(resolveNodeId(client, name).then(ok), { limit, world });
      const { warning } = await answered(client.promoteMember(nodeId), { limit, world });
      if (warning) world.err(`warning: ${cleanLine(warning)}\n`);
      await awaitMembers({ client, world, limit }, (listed) => keptFrom(listed, nodeId));
      world.err(`${nodeId} is now a voter\n`);
    });
  },
});

/** Describes what the promotion is waiting for; null once done. Fails if the node was removed. */
function keptFrom({ members, joint }: ListMembersResponse, nodeId: string): string | null {
  const member = members.find((one) => one.nodeId === nodeId);
  if (member?.role === "voter" || member?.role === "leader") {
    // During joint consensus the promotion can still fail.
    return joint ? `${nodeId} becomes a voter once the change is committed` : null;
  }
  if (member === undefined || member.seat === "leaving") {
    const sentence = `${nodeId} was not promoted: it is being removed from the cluster`;
    throw nlFailure("wrong_state", sentence, "nl cluster members");
  }
  if (!member.active) return `${nodeId} is not responding and cannot be promoted`;
  return member.lag === 0 ? `${nodeId} has caught up` : `${nodeId} is ${member.lag} entries behind`;
}
