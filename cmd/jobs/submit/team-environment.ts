import { resolve } from "node:path";
import type { Client } from "../../../engine/client/client.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import {
  environmentVariables,
  submittedEnvironment,
} from "../../../engine/model/jobs/caller-environment.ts";
import { teamNameOf } from "../../../engine/model/users/team-name.ts";
import { nlFailure, orFail } from "../../cli/nl-failure.ts";
import type { CallerContext } from "./caller-proxies.ts";
import { callerVariables } from "./here.ts";
import { lackingVariables } from "./named-variables.ts";
import { readScript } from "./read-script.ts";

/**
 * A team's job gets only the variables that a job file gets, because every member can read them
 * (ADR-0192). Throws if its command or script names another variable of the caller.
 */
export async function fitTeamEnvironment(
  spec: JobSpec,
  client: Pick<Client, "whoAmI">,
  context: CallerContext,
): Promise<JobSpec> {
  const entries = submittedEnvironment(spec.callerEnv ?? "");
  if (entries === null || teamNameOf(orFail(await client.whoAmI()).user) === null) return spec;
  const written = [...Object.keys(spec.env), ...spec.secrets.map(({ variable }) => variable)];
  const env = { ...callerVariables(context, written), ...spec.env };
  const callers = Object.keys(environmentVariables(entries));
  const lacking = lackingVariables({ ...spec, env }, codeOf(spec), callers);
  if (lacking.length === 0) return { ...spec, env, callerEnv: undefined };
  const flags = (flag: string): string => lacking.map((name) => `${flag} ${name}`).join(" ");
  throw nlFailure(
    "refused",
    `the command reads ${lacking.join(", ")}, but a team's job does not get your environment`,
    `add ${flags("-e")}, whose value every member sees, or --secret; to run without it: env ${flags("-u")} nl …`,
  );
}

const codeOf = ({ command, here }: JobSpec): string =>
  command.flatMap((word) => [word, readScript(resolve(here, word))]).join("\n");
