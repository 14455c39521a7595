import { firstArgument } from "../../cli/args.ts";
import { command } from "../../cli/command.ts";
import { orFail } from "../../cli/nl-failure.ts";
import { usingClient } from "../../connection/with-client.ts";
import { reportFormerMembers } from "./former-members.ts";

export const teamRm = command({
  name: "rm",
  summary: "Remove a team that has no schedules; its jobs and secrets are kept",
  operation: "Access.RemoveTeam",
  examples: ["nl team rm data"],
  positionals: { name: "TEAM", min: 1, max: 1 },
  run: usingClient(async (client, { args, world }) => {
    const name = firstArgument(args);
    await reportFormerMembers(
      { client, world },
      (_member, team) => team.name === name,
      () => client.removeTeam(name).then(orFail),
    );
  }),
});
