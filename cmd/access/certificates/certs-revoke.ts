import { firstArgument } from "../../cli/args.ts";
import { command } from "../../cli/command.ts";
import { asTyped } from "../../cli/program-name.ts";
import { usingClient } from "../../connection/with-client.ts";
import { revokeCredential } from "../revoke-credential.ts";

export const certsRevoke = command({
  name: "revoke",
  summary: "Revoke a user's certificate and the browser sessions it has opened",
  operation: "Access.RevokeCredential",
  examples: ["nl certs revoke 5f1c0a9be2d4471f8a6b3c2d1e0f9a8b"],
  positionals: { name: "SERIAL", min: 1, max: 1 },
  run: usingClient(async (client, { args, world }) => {
    const serial = firstArgument(args).toLowerCase().replaceAll(":", "");
    await revokeCredential(client, `certificate/${serial}`, world);
    const lists = ["nl token ls", "nl certs ls"].map((line) => asTyped(line, world.env));
    world.err(`the user's other credentials remain valid; see ${lists.join(" and ")}\n`);
  }),
});
