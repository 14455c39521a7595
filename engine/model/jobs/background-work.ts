import { cleanLine } from "../../lib/text/clean-text.ts";
import type { JobSpec } from "../job-spec.ts";
import { isForeignJob } from "./spec-kinds.ts";

const NAMES_MAX = 5;
/** Daemons that a tool starts for itself, and again when it needs them. Linux cuts names at 15 bytes. */
const ON_DEMAND_HELPER =
  /^(?:ssh|ssh-agent|gpg-agent|dirmngr|keyboxd|scdaemon|dbus-daemon|dbus-launch|git|git-credential-)$/;

export const BACKGROUND_REMEDY =
  "end the script with wait, or set kill_mode to stop or process (nl help jobs)";

/** Whether the job succeeds only if the processes of its session end by themselves. */
export const needsBackgroundWork = (spec: JobSpec): boolean =>
  spec.killMode === "control-group" && !isForeignJob(spec);

/** Null if none of the stopped daemons could be the work of a job that did not expect their end. */
export function daemonsNote(spec: JobSpec, daemons: readonly string[]): string | null {
  if (spec.here === "" || !needsBackgroundWork(spec)) return null;
  const names = daemons.filter((name) => !ON_DEMAND_HELPER.test(name));
  if (names.length === 0) return null;
  return `nl stopped ${processesText(names)}: to leave a daemon running, set kill_mode: process`;
}

/** `2 background processes (gzip, sort)` */
export function processesText(processes: readonly string[]): string {
  const names = [...new Set(processes)].sort();
  const listed = names.length > NAMES_MAX ? [...names.slice(0, NAMES_MAX), "…"] : names;
  const count = `${processes.length} background process${processes.length === 1 ? "" : "es"}`;
  return `${count} (${cleanLine(listed.join(", "))})`;
}
