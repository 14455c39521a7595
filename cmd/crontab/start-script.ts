import { appendFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { succeeds } from "../../engine/lib/result.ts";
import { crontabLineFields, EXIT_SKIP } from "../../engine/model/jobs/spec-kinds.ts";
import { replaceFile } from "../../engine/storage/small-files/replace-file.ts";
import { shellWord } from "../cli/program-name.ts";
import type { World } from "../cli/world.ts";
import type { Fields } from "../schedules/crontab/read-crontab.ts";
import { type Adoption, saveFile } from "./adoption.ts";
import { isolatedCommand, programPath, toolPath } from "./cluster-flags.ts";
import { SHELLS, withOldPrefix, withPrefix } from "./prefix.ts";
import type { Measurement } from "./probe.ts";

/** For this long, the former version of an edited line runs in its stead, so that no time is lost. */
const EDIT_DELAY_MINUTES_MAX = 2;
export const EDIT_DELAY_MILLIS_MAX = EDIT_DELAY_MINUTES_MAX * 60_000;

const scriptPath = (directory: string): string => join(directory, "start");
const syncedPath = (directory: string): string => join(directory, "synced");
const cronTimesPath = (directory: string): string => join(directory, "cron-times");

export const startFields = (directory: string, name: string): Fields =>
  crontabLineFields(scriptPath(directory), name);

/**
 * Every run starts with this script, which ends by becoming the line's shell. It starts nl only if
 * its line has changed or the last synchronization is old, so forty lines do not cost forty of nl.
 * If nl has moved, the unchanged lines still start.
 */
export function saveStartScript(directory: string, cron: Measurement, env: World["env"]): void {
  const check = isolatedCommand(["crontab", "check"], env).map(shellWord).join(" ");
  const synced = shellWord(syncedPath(directory));
  const script = `\
# Written by nl crontab adopt. Usage: sh start SCHEDULE COMMAND...
# Runs COMMAND with cron's limits and niceness, if the crontab still has the schedule's line.
(
  PATH=${shellWord(toolPath(env))}; export LC_ALL=C
  { find ${synced} -mmin -${EDIT_DELAY_MINUTES_MAX} 2>/dev/null | grep -q . ||
    [ ! -e ${shellWord(programPath(env))} ]; } &&
    lines=$(crontab -l 2>/dev/null | sed "s/^/$1 /") &&
    ! printf '%s\\n' "$lines" | grep -E '^[^#=*]*SHELL[^=]*=' | grep -qvE '/${SHELLS}[" ]*$' &&
    [ "$(printf '%s\\n' "$lines" | grep -xFf ${synced} | sed 's/.*NL_LINE=.*/once/')" = once ] ||
    exec ${check} "$1"
) </dev/null || exit
# This comes second, because the line may move while the check runs.
(
  PATH=${shellWord(toolPath(env))}
  grep -qxF -e "$1 $(date -d "$NL_SCHEDULED_AT" +%s)" ${shellWord(cronTimesPath(directory))}
) </dev/null 2>/dev/null && exit ${EXIT_SKIP}
shift
${withSurroundings(cron, env)}`;
  saveFile(scriptPath(directory), script);
}

/**
 * Shell commands that run "$@". They set absolute values, because nl has other limits when it starts
 * at boot than when it starts from a login. A hard limit can also shrink with the machine's memory.
 */
export function withSurroundings({ limits, niceness }: Measurement, env: World["env"]): string {
  const nice = shellWord(Bun.which("nice", { PATH: toolPath(env) }) ?? "nice");
  return [
    'limit() { ulimit -S "$1" "$2" || ulimit -S "$1" "$(ulimit -H "$1")"; } 2>/dev/null',
    ...Object.entries(limits).map(([option, value]) => `limit -${option} ${value}`),
    `exec ${nice} -n "$((${niceness} - $(${nice})))" "$@"\n`,
  ].join("\n");
}

/** Lists the lines that need no further check. Of equal lines, only `nl crontab check` can count how many remain. */
export function markSynced(directory: string, lines: Adoption["lines"]): void {
  const byText = Map.groupBy(Object.entries(lines), ([, { prefix, text }]) => `${prefix} ${text}`);
  const rows = [...byText.values()].flatMap(([first, copy]) => {
    if (first === undefined || copy !== undefined) return [];
    const [name, { prefix, text }] = first;
    // The row without a prefix is a second match if an installer adds the line again.
    const forms = [withPrefix(prefix, text), withOldPrefix(prefix, text), text];
    return forms.map((one) => `${name} ${one}\n`);
  });
  replaceFile(syncedPath(directory), rows.join(""));
}

/**
 * Lists the minutes in which these lines had schedules, but were still cron's. On a slow machine,
 * their runs start after the move, and so find the prefix.
 */
export function markCronTimes(
  directory: string,
  names: readonly string[],
  { from, to }: { readonly from: number; readonly to: number },
): void {
  for (let minute = from - (from % 60_000); minute <= to; minute += 60_000) {
    const rows = names.map((name) => `${name} ${minute / 1_000}\n`);
    appendFileSync(cronTimesPath(directory), rows.join(""));
  }
}

/** Records that a synchronization has started. The directory may be missing, or its disk full. */
export const markAttempted = (directory: string): boolean =>
  succeeds(() => replaceFile(join(directory, "attempted"), ""));

export function isRecent(directory: string, mark: "synced" | "attempted", now: number): boolean {
  const markedAt = statSync(join(directory, mark), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  return now - markedAt < EDIT_DELAY_MILLIS_MAX;
}
