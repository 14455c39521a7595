import type { Client, Team } from "../../../engine/client/client.ts";
import { teamUser } from "../../../engine/model/users/team-name.ts";
import type { World } from "../../cli/world.ts";

type Secrets = Awaited<ReturnType<Client["listSecrets"]>>;

/** Makes a change, then names the secrets that former members may have copied, and the needs that end. */
export async function reportFormerMembers(
  { client, world }: { readonly client: Client; readonly world: World },
  isLeaving: (member: string, team: Team) => boolean,
  change: () => Promise<unknown>,
): Promise<void> {
  // No failure here may prevent a lockout.
  const [listed, before] = await Promise.all([client.listTeams(), client.listSecrets()]);
  await change();
  const found = await client.listSecrets();
  reportWithdrawn(before, found, world);
  for (const team of listed.ok ? listed.value.teams : []) {
    const former = team.members.filter((member) => isLeaving(member, team));
    if (former.length === 0) continue;
    const user = teamUser(team.name);
    world.err(`${former.join(", ")} can no longer act as ${user}\n`);
    const names = found.ok
      ? found.value.secrets.filter(({ users }) => users.includes(user)).map(({ name }) => name)
      : ["see nl secret ls"];
    if (names.length > 0)
      world.err(`rotate the secrets that they could read: ${names.join(", ")}\n`);
    for (const warning of await needWarnings(client, team.name, former)) world.err(warning);
  }
}

/** Names the secrets that have lost a user, as they do when a user is removed. */
function reportWithdrawn(before: Secrets, after: Secrets, world: World): void {
  if (!before.ok || !after.ok) return;
  const counts = new Map(before.value.secrets.map(({ name, users }) => [name, users.length]));
  const names = after.value.secrets
    .filter(({ name, users }) => users.length < (counts.get(name) ?? 0))
    .map(({ name }) => name);
  if (names.length > 0)
    world.err(`rotate the secrets that were shared with them: ${names.join(", ")}\n`);
}

/** A need of an administrator can stay valid, which the list of schedules does not show. */
async function needWarnings(
  client: Client,
  team: string,
  former: readonly string[],
): Promise<readonly string[]> {
  const listed = await client.listSchedules();
  const shared = (listed.ok ? listed.value.schedules : []).filter(
    ({ definition }) => definition?.team === team,
  );
  const owners = new Map(shared.map(({ definition, principal }) => [definition?.name, principal]));
  return shared.flatMap(({ definition, principal }) =>
    (definition?.triggers?.needs ?? []).flatMap((needed) => {
      const other = owners.get(needed) ?? principal;
      const leaver = former.find((name) => [principal, other].includes(`user/${name}`));
      if (other === principal || leaver === undefined) return [];
      return (
        `warning: schedule ${definition?.name} needs ${needed} through team ${team}, so its runs may now wait; ` +
        `take over the schedule of ${leaver}, or remove the need: nl help teams\n`
      );
    }),
  );
}
