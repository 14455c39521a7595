import { command } from "../cli/command.ts";
import { usingClient } from "../connection/with-client.ts";
import { revokeCredential } from "./revoke-credential.ts";

export const tokenRevoke = command({
  name: "revoke",
  summary: "Revoke a token",
  operation: "Access.RevokeCredential",
  examples: ["nl token revoke hT2vQ0m3Xc9aLw7e"],
  positionals: { name: "ID", min: 1, max: 1 },
  run: usingClient(async (client, { invocation, world }) => {
    await revokeCredential(client, `token/${invocation.first()}`, world);
  }),
});
