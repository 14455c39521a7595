import { mkdir } from "node:fs/promises";
import { resolve } from "node:path";
import type { Client } from "../../../engine/client/client.ts";
import { isTeamName, teamUser } from "../../../engine/model/users/team-name.ts";
import { firstArgument, valueFlag } from "../../cli/args.ts";
import { command } from "../../cli/command.ts";
import { orFail } from "../../cli/nl-failure.ts";
import { asTyped } from "../../cli/program-name.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { CommandContext } from "../../cli/world.ts";
import { hidingVariable } from "../../connection/contexts.ts";
import { withClient } from "../../connection/with-client.ts";
import { obtainIdentity, rejectExistingIdentity } from "../obtain-identity.ts";
import {
  certificateIn,
  type Origin,
  personalContext,
  readOrigin,
  saveTeamContext,
  teamDirectory,
} from "./team-context.ts";

export const teamUse = command({
  name: "use",
  summary: "Create your certificate for a team, and make it the current context",
  operation: "Access.UseTeam",
  examples: ["nl team use data", "nl team use data --out ci-data"],
  args: { out: valueFlag("DIR", "Write the certificate to this directory, and save no context") },
  positionals: { name: "TEAM", min: 1, max: 1 },
  ignoresContext: true,
  async run(given, world) {
    const team = firstArgument(given);
    if (!isTeamName(team))
      throw new UsageError(`"${team}" is not the name of a team`, "nl team ls");
    const { args, ...personal } = personalContext(given, world);
    const { out } = given;
    await withClient({ args, world }, async (client) => {
      if (out === undefined) return select(client, personal, { args, world });
      rejectExistingIdentity(out);
      await obtainTeamCertificate(client, team, out);
      world.out(`${resolve(out)}\n`);
    });
  },
});

async function select(
  client: Client,
  personal: Omit<Origin, "serial">,
  { args, world }: CommandContext,
): Promise<void> {
  const { env } = world;
  const team = firstArgument(args);
  const name = personal.name === "" ? team : `${personal.name}.${team}`;
  const directory = teamDirectory(name, env);
  const { user, shownId: serial } = orFail(await client.whoAmI());
  const saved = {
    args: { ...args, ...certificateIn(directory) },
    world,
  };
  // Every certificate counts against the member's limit until it expires, years later.
  const isValid =
    readOrigin(name, env)?.serial === serial &&
    (await withClient(saved, (asTeam) => asTeam.whoAmI()).catch(() => null))?.ok;
  if (!isValid) await obtainTeamCertificate(client, team, directory);
  await saveTeamContext(name, { ...personal, serial }, world);
  const hiding = hidingVariable(env);
  const back = asTyped(`nl context use ${personal.name || "-"}`, env);
  world.err(
    hiding === undefined || env["NL_CONTEXT"] === name
      ? `${user} now acts as ${teamUser(team)}; to return: ${hiding ? "unset NL_CONTEXT; " : ""}${back}\n`
      : `${hiding} overrides the current context; to act as the team: export NL_CONTEXT=${name}\n`,
  );
}

export async function obtainTeamCertificate(
  client: Client,
  team: string,
  directory: string,
): Promise<void> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
  await obtainIdentity(directory, (requestPem) => client.issueTeamCertificate(team, requestPem));
}
