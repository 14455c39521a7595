import type { Client, Credential } from "../../engine/client/client.ts";
import { isSpentLock } from "../../engine/model/users/rolling-users.ts";
import { orFail } from "../cli/nl-failure.ts";
import type { CommandContext } from "../cli/world.ts";
import { type Printing, printRows } from "../print/print.ts";
import { shortTime } from "../print/short-time.ts";

/** Prints the unexpired tokens or certificates. */
export async function printCredentials(
  client: Client,
  kind: "token" | "certificate",
  at: CommandContext,
): Promise<void> {
  const { credentials } = orFail(await client.listCredentials());
  const matching = credentials.filter((one) => one.id.startsWith(`${kind}/`) && !isSpentLock(one));
  printRows(matching, PRINTING, at);
}

const credentialName = ({ id }: Credential): string => id.slice(id.indexOf("/") + 1);
const isoTime = (at: number): string => new Date(at).toISOString();

const PRINTING: Printing<Credential> = {
  columns: [
    { title: "ID", value: credentialName },
    { title: "USER", value: ({ user, person }) => (person ? `${person} as ${user}` : user || "?") },
    { title: "ROLE", value: ({ role }) => role || "?" },
    { title: "STATE", value: ({ revoked }) => (revoked ? "revoked" : "valid") },
    { title: "UNTIL", value: ({ expiresAt }) => shortTime(expiresAt) },
    { title: "MADE", value: ({ createdAt }) => shortTime(createdAt), isWide: true },
    { title: "BY", value: ({ principal }) => principal.replace("user/", ""), isWide: true },
    { title: "NOTE", value: ({ note }) => note, shrinks: true },
  ],
  data: (one) => ({
    id: credentialName(one),
    user: one.user,
    ...(one.person && { person: one.person }),
    role: one.role,
    revoked: one.revoked,
    createdAt: isoTime(one.createdAt),
    expiresAt: isoTime(one.expiresAt),
    by: one.principal,
    note: one.note,
  }),
  name: credentialName,
};
