import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { usingClient } from "../connection/with-client.ts";
import { findNode } from "./drain.ts";

export const undrain = command({
  name: "undrain",
  summary: "Undo a drain, or clear a node's failures, so that it accepts jobs again",
  operation: "Nodes.UndrainNode",
  examples: ["nl undrain n3", "nl undrain n4 n5"],
  positionals: { name: "NODE", min: 1, max: Number.POSITIVE_INFINITY },
  run: usingClient(async (client, { invocation, world }) => {
    const { nodes } = orFail(await client.listNodes());
    const ids = [...new Set(invocation.positionals.map((name) => findNode(nodes, name).id))];
    const answers = await Promise.all(ids.map((id) => client.undrainNode(id)));
    for (const [at, { ok }] of answers.entries())
      if (ok) world.err(`${ids[at]} accepts jobs again\n`);
    const hasChanged = answers.some(({ ok }) => ok);
    for (const [at, answer] of answers.entries()) {
      if (hasChanged && !answer.ok && answer.error.code === "wrong_state")
        world.err(`${ids[at]} was not drained\n`);
      else orFail(answer);
    }
  }),
});
