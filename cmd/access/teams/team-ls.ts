import type { Team } from "../../../engine/client/client.ts";
import { command } from "../../cli/command.ts";
import { orFail } from "../../cli/nl-failure.ts";
import { usingClient } from "../../connection/with-client.ts";
import { type Printing, printRows } from "../../print/print.ts";

export const teamLs = command({
  name: "ls",
  summary: "List your teams and their members; an operator sees all teams",
  operation: "Access.ListTeams",
  examples: ["nl team ls", "nl team ls -o json"],
  run: usingClient(async (client, context) => {
    printRows(orFail(await client.listTeams()).teams, PRINTING, context);
  }),
});

const PRINTING: Printing<Team> = {
  columns: [
    { title: "TEAM", value: ({ name }) => name },
    { title: "MEMBERS", value: ({ members }) => members.join(",") },
  ],
  data: ({ name, members, updatedAt, principal }) => ({
    name,
    members,
    updatedAt: new Date(updatedAt).toISOString(),
    by: principal,
  }),
  name: ({ name }) => name,
};
