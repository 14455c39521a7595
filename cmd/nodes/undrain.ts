import type { Node } from "../../engine/client/client.ts";
import { isUp, statusOf } from "../../engine/model/node/node-status.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { usingClient } from "../connection/with-client.ts";
import { findNodes } from "./drain.ts";

export const undrain = command({
  name: "undrain",
  summary: "Undo a drain, or clear a node's failures, so that it accepts jobs again",
  operation: "Nodes.UndrainNode",
  examples: ["nl undrain n3", "nl undrain n4 n5", "nl undrain box"],
  foreign: { "--all": "a host name means all nodes of that machine: nl undrain HOST" },
  positionals: { name: "NODE|HOST", min: 1, max: Number.POSITIVE_INFINITY },
  run: usingClient(async (client, { args, world }) => {
    const { nodes } = orFail(await client.listNodes());
    const named = [...findNodes(nodes, args.positionals)];
    const ids = named.map(({ id }) => id);
    const answers = await Promise.all(ids.map((id) => client.undrainNode(id)));
    for (const [at, node] of named.entries()) if (answers[at]?.ok) world.err(undrained(node));
    const hasChanged = answers.some(({ ok }) => ok);
    for (const [at, answer] of answers.entries()) {
      if (hasChanged && !answer.ok && answer.error.code === "wrong_state")
        world.err(`${ids[at]} was not drained\n`);
      else orFail(answer);
    }
  }),
});

/** The status is from before the call, and only a drained node is `retired`. */
function undrained(node: Node): string {
  const { status } = statusOf(node);
  if (isUp(status)) return `${node.id} accepts jobs again\n`;
  return `${node.id} is ${status === "retired" ? "down" : status}; it gets jobs again when it returns\n`;
}
