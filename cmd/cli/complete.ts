import type { CommandDef } from "citty";
import { withClient } from "../connection/with-client.ts";
import { command, type NlCommand } from "./command.ts";
import { completions } from "./completions.ts";

const TIMEOUT = "2s";

/** `root` is the command tree, which also contains this command. */
export const completeIn = (root: CommandDef): NlCommand =>
  command({
    name: "complete",
    summary: "Print completions for the last word (used by nl completion scripts)",
    operation: "local",
    examples: [],
    takesCommand: true,
    hidden: true,
    async run(invocation, world) {
      const withShortTimeout = invocation.with(new Map([["request-timeout", TIMEOUT]]));
      const words = await completions(root, invocation.command, (query) =>
        withClient({ invocation: withShortTimeout, world: { ...world, err: () => {} } }, query),
      );
      if (words.length > 0) world.out(`${words.join("\n")}\n`);
    },
  });
