import { INHERITED_VARIABLE } from "../../../engine/model/here.ts";
import { type CallerContext, flagVariables, warnWithheld } from "./caller-proxies.ts";

/** Only the shell, the package manager and nl itself read these. */
const UNNEEDED = /^(?:_|CONDA_|MAMBA_|NL_)|^(?:(?:OLD)?PWD|PS1|SHELL)$|_CONDA_BACKUP$|\W/;

/** Packages such as GDAL set variables on activation, and silently use other data without them. */
export function warnOfCondaVariables(context: CallerContext, written: readonly string[]): void {
  const { env } = context.world;
  const prefix = env["CONDA_PREFIX"]?.replace(/\/$/, "");
  if (!prefix) return;
  const given = new Set([...written, ...flagVariables(context.invocation)]);
  const inside = new RegExp(`${RegExp.escape(prefix)}(?:[/:\\s]|$)`);
  const names = Object.keys(env)
    .filter((name) => !given.has(name) && !INHERITED_VARIABLE.test(name) && !UNNEEDED.test(name))
    .filter((name) => inside.test(env[name] ?? ""))
    .sort();
  const flags = names.map((name) => `-e ${name}`).join(" ");
  warnWithheld(
    context,
    names,
    `which your conda environment sets: add ${flags}, or set env in the file`,
  );
}
