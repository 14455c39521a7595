import { command } from "../cli/command.ts";
import { usingClient } from "../connection/with-client.ts";
import { printCredentials } from "./print-credentials.ts";

export const tokenLs = command({
  name: "ls",
  summary: "List your tokens (secrets are not shown); an administrator sees all",
  operation: "Access.ListCredentials",
  examples: ["nl token ls", "nl token ls -o wide"],
  run: usingClient((client, context) => printCredentials(client, "token", context)),
});
