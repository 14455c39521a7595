import { firstArgument } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { usingClient } from "../connection/with-client.ts";
import { revokeCredential } from "./revoke-credential.ts";

export const tokenRevoke = command({
  name: "revoke",
  summary: "Revoke a token",
  operation: "Access.RevokeCredential",
  examples: ["nl token revoke hT2vQ0m3Xc9aLw7e"],
  positionals: { name: "ID", min: 1, max: 1 },
  run: usingClient(async (client, { args, world }) => {
    await revokeCredential(client, `token/${firstArgument(args)}`, world);
  }),
});
