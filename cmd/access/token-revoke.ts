import { command } from "../cli/command.ts";
import { withClient } from "../connection/with-client.ts";
import { revokeCredential } from "./revoke-credential.ts";

export const tokenRevoke = command({
  name: "revoke",
  summary: "Revoke a token",
  operation: "Access.RevokeCredential",
  examples: ["nl token revoke hT2vQ0m3Xc9aLw7e"],
  positionals: { name: "ID", min: 1, max: 1 },
  run: (invocation, world) =>
    withClient({ invocation, world }, async (client) => {
      await revokeCredential(client, `token/${invocation.first()}`, world);
      return 0;
    }),
});
