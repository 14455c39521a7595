import type { ListMembersResponse } from "../../engine/client/client.ts";
import { nlError } from "../../engine/lib/error-code.ts";
import { awaitMembers } from "../cluster/await-members.ts";
import { command } from "../command.ts";
import { NlFailure } from "../nl-failure.ts";
import { answered, waitLimit } from "../wait-limit.ts";
import { withClient } from "../with-client.ts";

export const clusterPromote = command({
  name: "promote",
  summary: "Promote a learner to a voter once it has caught up",
  examples: ["nl cluster promote n4", "nl cluster promote n4 --timeout 30s"],
  args: {
    timeout: {
      type: "string",
      valueHint: "TIME",
      description: "Stop waiting after this time and exit 9",
    },
  },
  positionals: { name: "NODE", min: 1, max: 1 },
  async run(invocation, world) {
    const nodeId = invocation.first();
    const limit = waitLimit(invocation, world);
    return withClient({ invocation, world }, async (client) => {
      await answered(client.promoteMember(nodeId), { limit, world });
      await awaitMembers({ client, world, limit }, (listed) => keptFrom(listed, nodeId));
      world.err(`${nodeId} votes\n`);
      return 0;
    });
  },
});

/** What keeps it from voting; null once it votes. Fails when it never will: it was removed. */
function keptFrom({ members, joint }: ListMembersResponse, nodeId: string): string | null {
  const member = members.find((one) => one.nodeId === nodeId);
  if (member?.role === "voter" || member?.role === "leader") {
    // While two sets of voters must agree, it may still come to nothing.
    return joint ? `${nodeId} votes as soon as that is agreed on` : null;
  }
  if (member === undefined || member.seat === "leaving") {
    const sentence = `${nodeId} was told to leave the cluster meanwhile: it does not vote`;
    throw new NlFailure(nlError("wrong_state", sentence, "nl cluster members"));
  }
  if (!member.active) return `${nodeId} does not answer, so it cannot vote`;
  return member.lag === 0 ? `${nodeId} has caught up` : `${nodeId} is ${member.lag} entries behind`;
}
