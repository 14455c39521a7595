import { cleanLine } from "../../lib/text/clean-text.ts";
import type { JobSpec } from "../job-spec.ts";
import { isForeignJob } from "./spec-kinds.ts";

const NAMES_MAX = 5;

export const BACKGROUND_REMEDY =
  "end the script with wait, or set kill_mode to stop or process (nl help jobs)";

/** Whether the job succeeds only if the processes of its session end by themselves. */
export const needsBackgroundWork = (spec: JobSpec): boolean =>
  spec.killMode === "control-group" && !isForeignJob(spec);

/** `2 background processes (gzip, sort)` */
export function processesText(processes: readonly string[]): string {
  const names = [...new Set(processes)].sort();
  const listed = names.length > NAMES_MAX ? [...names.slice(0, NAMES_MAX), "…"] : names;
  const count = `${processes.length} background process${processes.length === 1 ? "" : "es"}`;
  return `${count} (${cleanLine(listed.join(", "))})`;
}
