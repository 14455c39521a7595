import { firstArgument } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { usingClient } from "../connection/with-client.ts";
import { reportFormerMembers } from "./teams/former-members.ts";
import { listWorkers, reportRemovedWorkers } from "./worker-effects.ts";

export const userRm = command({
  name: "rm",
  summary: "Remove a user, end all their credentials, and pause their schedules",
  operation: "Access.RemoveUser",
  examples: ["nl user rm alice"],
  positionals: { name: "NAME", min: 1, max: 1 },
  run: usingClient(async (client, { args, world }) => {
    const name = firstArgument(args);
    const workers = await listWorkers(client, name);
    const remove = () => client.removeUser(name).then(orFail);
    await reportFormerMembers({ client, world }, (member) => member === name, remove);
    world.err(`removed ${name}, whose certificates, tokens and invitations no longer work\n`);
    world.err(`their running and waiting jobs continue: nl ps --owner ${name}\n`);
    reportRemovedWorkers(workers, world);
    // The removal has succeeded, even if the caller has just removed their own access.
    const listed = await client.listSchedules();
    const names = (listed.ok ? listed.value.schedules : []).flatMap(({ principal, definition }) =>
      principal === `user/${name}` && definition ? definition.name : [],
    );
    if (names.length === 0) return;
    world.err(`paused ${names.join(" ")}; to continue them in your name: nl apply --take-over\n`);
  }),
});
