import { command } from "../../cli/command.ts";
import { usingClient } from "../../connection/with-client.ts";
import { printCredentials } from "../print-credentials.ts";

export const certsLs = command({
  name: "ls",
  summary: "List issued and revoked user certificates",
  operation: "Access.ListCredentials",
  examples: ["nl certs ls"],
  run: usingClient(async (client, { invocation, world }) => {
    await printCredentials(client, "certificate", { invocation, world });
    return 0;
  }),
});
