import { command } from "../../cli/command.ts";
import { withClient } from "../../connection/with-client.ts";
import { printCredentials } from "../print-credentials.ts";

export const certsLs = command({
  name: "ls",
  summary: "List issued and revoked user certificates",
  operation: "Access.ListCredentials",
  examples: ["nl certs ls"],
  run: (invocation, world) =>
    withClient({ invocation, world }, async (client) => {
      await printCredentials(client, "certificate", { invocation, world });
      return 0;
    }),
});
