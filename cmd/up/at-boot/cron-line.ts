import { join } from "node:path";
import { err, ok, type Result } from "../../../engine/lib/result.ts";
import { runTool } from "../../cli/process/run-tool.ts";
import { selfCommand } from "../../cli/process/self-command.ts";
import { shellWord } from "../../cli/program-name.ts";
import type { World } from "../../cli/world.ts";

/** Ends the crontab line that starts a local cluster. */
const CRON_MARK = "# added by nl up --at-boot";

/** Ends the one that starts a personal worker. */
export const WORKER_CRON_MARK = "# added by nl worker up";

/** Ends the one that applies edits of adopted lines. */
export const ADOPT_CRON_MARK = "# added by nl crontab adopt";

/** Whether nl has added this line, and needs cron to run it. */
export const isOwnLine = (line: string): boolean =>
  [CRON_MARK, WORKER_CRON_MARK, ADOPT_CRON_MARK].some((mark) => line.endsWith(mark));

/** Receives the output of a local cluster's line. */
export const bootLog = (root: string): string => join(root, "at-boot.log");

/** The lines of the user's crontab. Fails unless cron confirms that there is none. */
export function readCronLines(env: World["env"]): Result<readonly string[], string> {
  const listed = readExactly(env);
  if (listed.ok) return ok(listed.value === "" ? [] : listed.value.replace(/\n$/, "").split("\n"));
  // The second message is BusyBox's.
  return /no crontab for|can't open '[^']*': No such file/.test(listed.error) ? ok([]) : listed;
}

/**
 * Debian's `crontab -l` prints a carriage return as `\r` and a backspace as `\b`, and does not escape
 * backslashes. Only an editor gets the exact text. One that changes nothing installs nothing.
 */
function readExactly(env: World["env"]): Result<string, string> {
  const listed = runTool(["crontab", "-l"], env);
  if (!listed.ok || !/\\[rb]/.test(listed.value)) return listed;
  const exact = runTool(["crontab", "-e"], { ...env, VISUAL: "cat", EDITOR: "cat" });
  const escaped = (text: string): string => text.replaceAll("\r", "\\r").replaceAll("\b", "\\b");
  if (exact.ok && escaped(exact.value) === escaped(listed.value)) return exact;
  return err(
    "a \\r or \\b in it may be a carriage return or a backspace, and crontab -e does not show which",
  );
}

export function hasCronLine(root: string, env: World["env"]): boolean {
  const lines = readCronLines(env);
  return lines.ok && lines.value.some((line) => line.startsWith("@reboot") && isFor(root, line));
}

/** Adds or removes the cluster's `@reboot` line. */
export function setCronLine(
  root: string,
  isWanted: boolean,
  env: World["env"],
): Result<unknown, string> {
  return setRebootLine(isWanted ? selfCommand("up") : null, ending(root), env);
}

/**
 * Replaces the `@reboot` line that ends with `end`, and keeps every other byte of the crontab. A
 * null command removes the line. Its program needs an absolute path, because coreutils has an `nl`
 * on cron's PATH.
 */
export function setRebootLine(
  command: readonly string[] | null,
  end: string,
  env: World["env"],
): Result<unknown, string> {
  const lines = readCronLines(env);
  if (!lines.ok) return lines;
  const others = lines.value.filter((line) => !line.endsWith(end));
  if (command === null && others.length === lines.value.length) return lines;
  const own = command === null ? [] : [`@reboot ${command.map(cronWord).join(" ")}${end}`];
  if (own.join().includes("\n")) return err("a crontab line cannot contain a line break");
  return runTool(["crontab", "-"], env, [...others, ...own].map((line) => `${line}\n`).join(""));
}

const isFor = (root: string, line: string): boolean => line.endsWith(ending(root));

const ending = (root: string): string =>
  ` --data ${cronWord(root)} >${cronWord(bootLog(root))} 2>&1 ${CRON_MARK}`;

/** cron ends a command at `%`. It removes the backslash before one, but not inside quotes everywhere. */
export const cronWord = (word: string): string =>
  Buffer.from(word.split("%").map(shellWord).join("\\%")).toString("latin1");
