import { command } from "../../cli/command.ts";
import { usingClient } from "../../connection/with-client.ts";
import { printCredentials } from "../print-credentials.ts";

export const certsLs = command({
  name: "ls",
  summary: "List issued and revoked user certificates",
  operation: "Access.ListCredentials",
  examples: ["nl certs ls"],
  run: usingClient((client, context) => printCredentials(client, "certificate", context)),
});
