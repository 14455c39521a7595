import { readFileSync, statSync } from "node:fs";
import { resolve } from "node:path";
import type { Client } from "../../../engine/client/client.ts";
import { orNull } from "../../../engine/lib/result.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import {
  environmentVariables,
  submittedEnvironment,
} from "../../../engine/model/jobs/caller-environment.ts";
import { isProxyVariable } from "../../../engine/model/node/proxy-variables.ts";
import { teamNameOf } from "../../../engine/model/users/team-name.ts";
import { nlFailure, orFail } from "../../cli/nl-failure.ts";
import type { CallerContext } from "./caller-proxies.ts";
import { callerVariables } from "./here.ts";

/** The job has values of its own for these, or they describe the caller's terminal. */
const OF_SESSION = /^(?:USER|LOGNAME|SHELL|SHLVL|HOSTNAME|OLDPWD|TMPDIR|TERM|PYTHONUNBUFFERED|_)$/;
const SCRIPT_NAME = /\.(?:(?:ba|z)?sh|py|[cm]?[jt]s|pl|rb|php|R)$/;
const SCRIPT_BYTES_MAX = 1024 * 1024;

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
  const read = namesIn(codeOf(spec));
  const lacking = Object.keys(environmentVariables(entries))
    .filter((name) => read.has(name) && !(name in env) && !written.includes(name))
    .filter((name) => !OF_SESSION.test(name) && !isProxyVariable(name));
  if (lacking.length === 0) return { ...spec, env, callerEnv: undefined };
  const flags = (flag: string): string => lacking.map((name) => `${flag} ${name}`).join(" ");
  throw nlFailure(
    "refused",
    `the command reads ${lacking.join(", ")}, but a team's job does not get your environment`,
    `add ${flags("-e")}, whose value every member sees, or --secret; to run without it: env ${flags("-u")} nl …`,
  );
}

const codeOf = ({ command, here }: JobSpec): string =>
  command.flatMap((word) => [word, orNull(() => readScript(resolve(here, word))) ?? ""]).join("\n");

/** Empty for any other file, whose words are data. */
function readScript(path: string): string {
  const found = statSync(path, { throwIfNoEntry: false });
  if (!found?.isFile() || found.size > SCRIPT_BYTES_MAX) return "";
  const isProgram = SCRIPT_NAME.test(path) || (found.mode & 0o111) !== 0;
  const text = isProgram ? readFileSync(path, "latin1") : "";
  return text.includes("\0") ? "" : text;
}

/** `$A` and `${A}` of a shell, and `environ["A"]`, `getenv("A")`, `env.A` or `$ENV{A}` elsewhere. */
const namesIn = (code: string): ReadonlySet<string> =>
  new Set(code.match(/(?<=\$\{?|env(?:iron)?(?:\.get|\.fetch)?[.[({]["']?)[A-Z_]\w*/gi));
