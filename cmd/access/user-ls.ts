import type { User } from "../../engine/client/client.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { usingClient } from "../connection/with-client.ts";
import { isForPeople, outputFormat, type Printing, printRows } from "../print/print.ts";

export const userLs = command({
  name: "ls",
  summary: "List users with a stored role; others have the role in their credential",
  operation: "Access.ListUsers",
  examples: ["nl user ls", "nl user ls -o json"],
  run: usingClient(async (client, { invocation, world }) => {
    const { users } = orFail(await client.listUsers());
    printRows(users, PRINTING, { invocation, world });
    if (isForPeople(outputFormat(invocation))) {
      world.err("users without a stored role are listed by nl certs ls and nl token ls\n");
    }
    return 0;
  }),
});

const updateTime = ({ updatedAt }: User): string => new Date(updatedAt).toISOString();

const PRINTING: Printing<User> = {
  columns: [
    { title: "USER", value: ({ name }) => name },
    { title: "ROLE", value: ({ role }) => role || "(from credential)" },
    { title: "STATE", value: ({ disabled }) => (disabled ? "disabled" : "enabled") },
    { title: "CHANGED", value: (user) => updateTime(user).slice(0, 16).replace("T", " ") },
    { title: "BY", value: ({ principal }) => principal.replace("user/", "") },
  ],
  data: (user) => ({
    name: user.name,
    role: user.role,
    disabled: user.disabled,
    updatedAt: updateTime(user),
    by: user.principal,
  }),
  name: ({ name }) => name,
};
