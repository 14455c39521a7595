import type { Client } from "../../engine/client/client.ts";
import { isInvitation } from "../../engine/model/users/invitation.ts";
import { counted } from "../../engine/ui/view/format.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { asTyped } from "../cli/program-name.ts";
import { usingClient } from "../connection/with-client.ts";
import { reportFormerMembers } from "./teams/former-members.ts";
import { listWorkers, reportRemovedWorkers } from "./worker-effects.ts";

export const userRm = command({
  name: "rm",
  summary: "Delete a user's record; this does not lock them out, and enables a disabled user",
  operation: "Access.RemoveUser",
  examples: ["nl user rm alice"],
  positionals: { name: "NAME", min: 1, max: 1 },
  run: usingClient(async (client, { invocation, world }) => {
    const name = invocation.first();
    const workers = await listWorkers(client, name);
    const invited = await openInvitations(client, name);
    const remove = () => client.removeUser(name).then(orFail);
    await reportFormerMembers({ client, world }, (member) => member === name, remove);
    if (invited > 0) world.err(`revoked ${counted(invited, "open invitation")}\n`);
    const disable = asTyped(`nl user disable ${name}`, world.env);
    world.err(
      `valid certificates and tokens of ${name} now work with their own role, ` +
        `even if the user was disabled; to block access: ${disable}\n`,
    );
    reportRemovedWorkers(workers, world);
    // The removal has succeeded, even if the caller has just removed their own access.
    const listed = await client.listSchedules();
    for (const { principal, definition, pausedUntil } of listed.ok ? listed.value.schedules : []) {
      if (principal !== `user/${name}` || !definition?.paused) continue;
      if (pausedUntil !== undefined) continue;
      const resume = asTyped(`nl schedule resume ${definition.name}`, world.env);
      world.err(`schedule ${definition.name} of ${name} is paused; to resume it: ${resume}\n`);
    }
  }),
});

async function openInvitations(client: Client, name: string): Promise<number> {
  const listed = await client.listCredentials();
  const credentials = listed.ok ? listed.value.credentials : [];
  return credentials.filter((one) => one.user === name && isInvitation(one) && !one.revoked).length;
}
