import { firstArgument } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { usingClient } from "../connection/with-client.ts";

export const templateRm = command({
  name: "rm",
  summary: "Remove a template and all its versions; existing jobs are unaffected",
  operation: "Templates.RemoveTemplate",
  examples: ["nl template rm resize"],
  positionals: { name: "NAME", min: 1, max: 1 },
  run: usingClient(async (client, { args, world }) => {
    const name = firstArgument(args);
    orFail(await client.removeTemplate(name));
    world.err(`template ${name} removed\n`);
  }),
});
