import { cleanLine } from "../../lib/text/clean-text.ts";
import { redactDetail } from "../jobs/redacted.ts";

/** The note of an attempt on the processes that outlived it. Level 11 and clients read it: reword only its remedy. */
const NOTE = /(?:^|; )killed (\d+ background \w+ \(.*?\)) after the command exited/;

const NAMES_MAX = 5;

export const BACKGROUND_REMEDY =
  "end the script with wait, or leave them running with here and kill_mode: process (nl help cron-rules)";

export const backgroundNote = (processes: readonly string[]): string =>
  `killed ${processesText(processes)} after the command exited: ${BACKGROUND_REMEDY}`;

/** `2 background processes (gzip, sort)` */
export function processesText(processes: readonly string[]): string {
  const names = [...new Set(processes)].sort();
  const listed = names.length > NAMES_MAX ? [...names.slice(0, NAMES_MAX), "…"] : names;
  const count = `${processes.length} background process${processes.length === 1 ? "" : "es"}`;
  return `${count} (${cleanLine(listed.join(", "))})`;
}

/** The `processesText`, if a detail has that note outside the output that it quotes. */
export const killedInNote = (detail: string): string | undefined =>
  NOTE.exec(redactDetail(detail))?.[1];
