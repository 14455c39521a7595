import { command } from "../command.ts";
import { printCredentials } from "../print-credentials.ts";
import { withClient } from "../with-client.ts";

export const certsLs = command({
  name: "ls",
  summary: "List issued and revoked user certificates",
  examples: ["nl certs ls"],
  run: (invocation, world) =>
    withClient({ invocation, world }, async (client) => {
      await printCredentials(client, "certificate", { invocation, world });
      return 0;
    }),
});
