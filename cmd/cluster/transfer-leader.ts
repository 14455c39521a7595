import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { command, valueFlag } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { usingClient } from "../connection/with-client.ts";
import { resolveNodeId } from "../nodes/resolve-node-id.ts";

export const transferLeader = command({
  name: "transfer-leader",
  summary: "Transfer leadership to another node without failing writes",
  operation: "Cluster.TransferLeader",
  examples: ["nl transfer-leader", "nl transfer-leader --to n2"],
  args: {
    to: valueFlag("NODE", "Target node (default: the most up-to-date one)"),
  },
  run: usingClient(async (client, { invocation, world }) => {
    const target = await resolveNodeId(client, invocation.text("to") ?? "");
    const { leaderId, term, warning } = orFail(await client.transferLeader(target));
    if (warning) world.err(`warning: ${cleanLine(warning)}\n`);
    world.err(`${cleanLine(leaderId)} is the leader, term ${term}\n`);
  }),
});
