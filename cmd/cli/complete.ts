import { withClient } from "../connection/with-client.ts";
import { type CommandNode, command, type NlCommand } from "./command.ts";
import { completions } from "./completions.ts";

const TIMEOUT = "2s";

/** `root` is the command tree, which also contains this command. */
export const completeIn = (root: CommandNode): NlCommand =>
  command({
    name: "complete",
    summary: "Print completions for the last word (used by nl completion scripts)",
    operation: "local",
    examples: [],
    takesCommand: true,
    async run(args, world) {
      const withShortTimeout = { ...args, "request-timeout": TIMEOUT };
      const words = await completions(root, args.jobCommand, (query) =>
        withClient({ args: withShortTimeout, world: { ...world, err: () => {} } }, query),
      );
      if (words.length > 0) world.out(`${words.join("\n")}\n`);
    },
  });
