import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { usingClient } from "../connection/with-client.ts";

export const undrain = command({
  name: "undrain",
  summary: "Undo a drain, or clear a node's failures, so that it accepts jobs again",
  operation: "Nodes.UndrainNode",
  examples: ["nl undrain n3"],
  positionals: { name: "NODE", min: 1, max: 1 },
  run: usingClient(async (client, { invocation, world }) => {
    const nodeId = invocation.first();
    orFail(await client.undrainNode(nodeId));
    world.err(`${nodeId} accepts jobs again\n`);
    return 0;
  }),
});
