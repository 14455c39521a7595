import type { Secret } from "../../engine/client/client.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { usingClient } from "../connection/with-client.ts";
import { type Printing, printRows } from "../print/print.ts";
import { shortTime } from "../print/short-time.ts";

export const secretLs = command({
  name: "ls",
  summary: "List the secrets you own or can use (values are not shown)",
  operation: "Secrets.ListSecrets",
  examples: ["nl secret ls", "nl secret ls -o json"],
  run: usingClient(async (client, { args, world }) => {
    const { secrets } = orFail(await client.listSecrets());
    printRows(secrets, PRINTING, { args, world });
  }),
});

const PRINTING: Printing<Secret> = {
  columns: [
    { title: "NAME", value: ({ name }) => name },
    { title: "USERS", value: ({ users }) => users.join(","), shrinks: true },
    { title: "SET", value: ({ updatedAt }) => shortTime(updatedAt) },
    { title: "BY", value: ({ principal }) => principal.replace("user/", "") },
  ],
  data: (secret) => ({
    name: secret.name,
    users: secret.users,
    updatedAt: new Date(secret.updatedAt).toISOString(),
    by: secret.principal,
  }),
  name: ({ name }) => name,
};
