import { ROLES } from "../../engine/security/identity.ts";
import { firstArgument, valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { knownTeams, knownUsers, newNameNote } from "../cli/name-notes.ts";
import { orFail } from "../cli/nl-failure.ts";
import { asTyped } from "../cli/program-name.ts";
import { usingClient } from "../connection/with-client.ts";
import { shortTime } from "../print/short-time.ts";

export const userInvite = command({
  name: "invite",
  summary: "Create a link with which a colleague logs in once, in a terminal or a browser",
  operation: "Access.InviteUser",
  examples: ["nl user invite bea --team data", "nl user invite cy --team data --role viewer"],
  args: {
    role: valueFlag("ROLE", `Role of a new user: ${ROLES.join(", ")} (default submitter)`),
    team: valueFlag("TEAM", "Add the user to this team, and create it if necessary"),
  },
  positionals: { name: "NAME", min: 1, max: 1 },
  run: usingClient(async (client, { args, world }) => {
    const name = firstArgument(args);
    const team = args.team ?? "";
    const request = { name, team, role: args.role ?? "" };
    const users = await knownUsers(client);
    const userNote = users?.includes(name)
      ? `note: user ${name} exists, so the link gives access to their jobs and secrets\n`
      : newNameNote("user", name, users);
    const teamNote = team && newNameNote("team", team, await knownTeams(client));
    const { link, role, tokenId, expiresAt, warnings } = orFail(await client.inviteUser(request));
    const end = shortTime(expiresAt);
    world.out(`${link}\n`);
    world.err(
      `invited ${name} (${role})${team && `, team ${team}`}; the link works once, until ${end} UTC\n` +
        `${name} opens it in a browser, or runs: nl login 'LINK'\n` +
        `to revoke it: ${asTyped(`nl token revoke ${tokenId}`, world.env)}\n` +
        userNote +
        teamNote +
        warnings.map((warning) => `warning: ${warning}\n`).join(""),
    );
  }),
});
