import type { User } from "../../engine/client/client.ts";
import { switchFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { usingClient } from "../connection/with-client.ts";
import { isForPeople, outputFormat, type Printing, printRows } from "../print/print.ts";
import { shortTime } from "../print/short-time.ts";

export const userLs = command({
  name: "ls",
  summary: "List users with a stored role, a valid credential or recent activity",
  operation: "Access.ListUsers",
  examples: ["nl user ls", "nl user ls --all -o json"],
  args: { all: switchFlag("Include users without a record in every format, as the table does") },
  run: usingClient(async (client, { args, world }) => {
    const { users, others, listsOthers } = orFail(await client.listUsers());
    const isTable = isForPeople(outputFormat(args));
    // Programs take each row for a record.
    const listsAll = isTable || args.all === true;
    const rows = [
      ...users.map((user) => ({ ...user, knownFrom: "record" })),
      ...(listsAll ? others : []).map((user) => ({ ...user, role: "", disabled: false })),
    ].sort((a, b) => (a.name < b.name ? -1 : 1));
    printRows(rows, PRINTING, { args, world });
    if (listsAll) world.err(`${listsOthers ? UNLISTED : ONLY_RECORDS}\n`);
    else if (others.length > 0) world.err(`${OMITTED}\n`);
  }),
});

const UNLISTED =
  "a user of single sign-on, or with a credential that a restore lost, may be missing until they submit a job";
const OMITTED = "note: users without a record can log in too; to list them, add --all";
const ONLY_RECORDS = "users without a stored role are listed by nl certs ls and nl token ls";

const PRINTING: Printing<User & { readonly knownFrom: string }> = {
  columns: [
    { title: "USER", value: ({ name }) => name },
    { title: "ROLE", value: ({ role }) => role || "(from credential)" },
    { title: "STATE", value: ({ disabled }) => (disabled ? "disabled" : "enabled") },
    { title: "CHANGED", value: ({ updatedAt }) => (updatedAt === 0 ? "-" : shortTime(updatedAt)) },
    { title: "BY", value: ({ principal }) => principal.replace("user/", "") || "-" },
    { title: "KNOWN FROM", value: ({ knownFrom }) => knownFrom },
  ],
  data: (user) => ({
    name: user.name,
    role: user.role,
    disabled: user.disabled,
    updatedAt: new Date(user.updatedAt).toISOString(),
    by: user.principal,
    knownFrom: user.knownFrom,
  }),
  name: ({ name }) => name,
};
