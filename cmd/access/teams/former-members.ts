import type { Client, Team } from "../../../engine/client/client.ts";
import { teamUser } from "../../../engine/model/users/team-name.ts";
import type { World } from "../../cli/world.ts";

/** Makes a change, then names the secrets that the members who lose access may have copied. */
export async function reportFormerMembers(
  { client, world }: { readonly client: Client; readonly world: World },
  isLeaving: (member: string, team: Team) => boolean,
  change: () => Promise<unknown>,
): Promise<void> {
  // A server of an earlier version has no teams, and no failure here may prevent a lockout.
  const listed = await client.listTeams();
  await change();
  for (const team of listed.ok ? listed.value.teams : []) {
    const former = team.members.filter((member) => isLeaving(member, team));
    if (former.length === 0) continue;
    const user = teamUser(team.name);
    world.err(`${former.join(", ")} can no longer act as ${user}\n`);
    const found = await client.listSecrets();
    const names = found.ok
      ? found.value.secrets.filter(({ users }) => users.includes(user)).map(({ name }) => name)
      : ["see nl secret ls"];
    if (names.length > 0)
      world.err(`rotate the secrets that they could read: ${names.join(", ")}\n`);
  }
}
