import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import { usingClient } from "../connection/with-client.ts";
import { resolveNodeId } from "../nodes/resolve-node-id.ts";

export const transferLeader = command({
  name: "transfer-leader",
  summary: "Transfer leadership to another node without failing writes",
  operation: "Cluster.TransferLeader",
  examples: ["nl transfer-leader", "nl transfer-leader n2"],
  args: {
    to: valueFlag("NODE", "The same as the argument (default: the most up-to-date server)"),
  },
  positionals: { name: "NODE", min: 0, max: 1 },
  run: usingClient(async (client, { args, world }) => {
    const [named = "", other = named] = [...args.positionals, args.to ?? []].flat();
    if (other !== named) throw new UsageError(`the target is given twice: ${named} and ${other}`);
    const target = await resolveNodeId(client, named);
    const { leaderId, term, warning } = orFail(await client.transferLeader(target));
    if (warning) world.err(`warning: ${cleanLine(warning)}\n`);
    world.err(`${cleanLine(leaderId)} is the leader, term ${term}\n`);
  }),
});
