import { firstArgument } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { usingClient } from "../connection/with-client.ts";

export const secretRm = command({
  name: "rm",
  summary: "Remove a secret; jobs that need it can no longer start",
  operation: "Secrets.RemoveSecret",
  examples: ["nl secret rm db-password"],
  positionals: { name: "NAME", min: 1, max: 1 },
  run: usingClient(async (client, { args, world }) => {
    const name = firstArgument(args);
    const { usedBy } = orFail(await client.removeSecret(name));
    world.err(`secret ${name} removed; running jobs keep their copy\n`);
    if (usedBy.length > 0) {
      world.err(
        `warning: it is still used by ${usedBy.join(", ")}; to set it again: nl secret set ${name}\n`,
      );
    }
  }),
});
