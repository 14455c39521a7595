import { INHERITED_VARIABLE } from "../../../engine/model/jobs/here.ts";
import { type CallerContext, flagVariables, warnWithheld } from "./caller-proxies.ts";

/** Only the shell, the package manager and nl itself read these. */
const UNNEEDED = /^(?:_|CONDA_|MAMBA_|NL_)|^(?:(?:OLD)?PWD|PS1|SHELL)$|_CONDA_BACKUP$|\W/;

/** Without one of these, a program silently loads the system's version of a library. */
const SEARCH_PATH = /^(?:PYTHONPATH|R_LIBS(?:_USER|_SITE)?|PERL5LIB|LD_LIBRARY_PATH)$/;

/** Names the caller's variables that a job with `here` lacks, and that can change its result. */
export function warnOfOmittedVariables(context: CallerContext, written: readonly string[]): void {
  const { env } = context.world;
  const given = new Set([...written, ...flagVariables(context.args)]);
  const omitted = Object.keys(env)
    .filter((name) => env[name] && !given.has(name) && !INHERITED_VARIABLE.test(name))
    .sort();
  const warn = (names: readonly string[], why: string): void => {
    const flags = names.map((name) => `-e ${name}`).join(" ");
    warnWithheld(context, names, `${why}: add ${flags}, or set env in the file`);
  };
  const ofConda = condaVariables(env, omitted);
  const paths = omitted.filter((name) => SEARCH_PATH.test(name) && !ofConda.includes(name));
  warn(ofConda, "which your conda environment sets");
  warn(paths, "so it can load other libraries than your shell does");
}

/** Packages such as GDAL set variables on activation, and silently use other data without them. */
function condaVariables(env: CallerContext["world"]["env"], names: readonly string[]): string[] {
  const prefix = env["CONDA_PREFIX"]?.replace(/\/$/, "");
  if (!prefix) return [];
  const inside = new RegExp(`${RegExp.escape(prefix)}(?:[/:\\s]|$)`);
  return names.filter((name) => !UNNEEDED.test(name) && inside.test(env[name] ?? ""));
}
