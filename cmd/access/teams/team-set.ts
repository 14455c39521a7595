import { firstArgument, listFlag } from "../../cli/args.ts";
import { command } from "../../cli/command.ts";
import { knownTeams, newNameNote, unknownUserWarnings } from "../../cli/name-notes.ts";
import { orFail } from "../../cli/nl-failure.ts";
import { asTyped } from "../../cli/program-name.ts";
import { UsageError } from "../../cli/usage-error.ts";
import { withClient } from "../../connection/with-client.ts";
import { reportFormerMembers } from "./former-members.ts";

export const teamSet = command({
  name: "set",
  summary: "Create a team, or replace its members",
  operation: "Access.SetTeam",
  examples: ["nl team set data --members ann,bea,ci"],
  args: { members: listFlag("NAMES", "All members, separated by commas; may be repeated") },
  foreign: { "--members": "a team needs a member; to end the team: nl team rm TEAM" },
  positionals: { name: "TEAM", min: 1, max: 1 },
  run: async (args, world) => {
    const name = firstArgument(args);
    const members = (args.members ?? []).flatMap((text) => text.split(","));
    if (members.length === 0) throw new UsageError("--members is missing", "see: nl help teams");
    const notes = await withClient({ args, world }, async (client) => {
      const teamNote = newNameNote("team", name, await knownTeams(client));
      const warnings = await unknownUserWarnings(client, members);
      await reportFormerMembers(
        { client, world },
        (member, team) => team.name === name && !members.includes(member),
        () => client.setTeam(name, members).then(orFail),
      );
      return teamNote + warnings;
    });
    const use = asTyped(`nl team use ${name}`, world.env);
    const next = `to share a schedule, set "team: ${name}" in it; to act as the team: ${use}`;
    world.err(`team ${name}: ${members.join(", ")}; ${next}\n${notes}`);
  },
});
