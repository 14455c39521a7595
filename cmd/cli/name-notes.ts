import type { Client } from "../../engine/client/client.ts";
import { offerNearest } from "../../engine/lib/text/nearest.ts";
import { teamNameOf, teamUser } from "../../engine/model/users/team-name.ts";

/**
 * What a command prints if it accepts any name, and did not know this one. Read the names before the
 * change, which may add one, and print the text once the change has succeeded.
 */

/** Null if the caller cannot list them. Nothing is then claimed about a name. */
type Known = readonly string[] | null;

/** For a command that is meant for an existing name. */
export const unknownWarning = (noun: string, name: string, known: Known): string =>
  known === null || known.includes(name)
    ? ""
    : `warning: the cluster knows no ${noun} ${name}${offerNearest(name, known)}\n`;

/** For a command that may be meant to create the name. Only a likely typing error is reported. */
export function newNameNote(noun: string, name: string, known: Known): string {
  if (known === null || known.includes(name)) return "";
  const offer = offerNearest(name, known);
  return offer === "" ? "" : `warning: ${noun} ${name} is new${offer}\n`;
}

export async function knownUsers(client: Client): Promise<Known> {
  const listed = await client.listUsers();
  if (!listed.ok || !listed.value.listsOthers) return null;
  return [...listed.value.users, ...listed.value.others].map(({ name }) => name);
}

export async function knownTeams(client: Client): Promise<Known> {
  const listed = await client.listTeams();
  return listed.ok ? listed.value.teams.map(({ name }) => name) : null;
}

/** A name may also be `team:NAME`, or `*` for every user. */
export async function unknownUserWarnings(
  client: Client,
  names: readonly string[],
): Promise<string> {
  const users = names.length === 0 ? null : await knownUsers(client);
  const hasTeam = names.some((name) => teamNameOf(name) !== null);
  const teams = hasTeam ? await knownTeams(client) : [];
  const known = users && teams && [...users, ...teams.map(teamUser)];
  return names.map((name) => (name === "*" ? "" : unknownWarning("user", name, known))).join("");
}
