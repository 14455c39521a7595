import { nlFailure } from "../cli/nl-failure.ts";
import { runTool } from "../cli/process/run-tool.ts";
import type { World } from "../cli/world.ts";
import { readLine } from "../schedules/crontab/read-line.ts";
import { ADOPT_CRON_MARK, cronWord, readCronLines } from "../up/at-boot/cron-line.ts";
import { prefixOf, withoutPrefix } from "./prefix.ts";

/** The lines of a crontab, with one character for each byte. */
export type CrontabText = readonly string[];

const PROBE_MARK = "# temporary line of nl crontab adopt";
/** It is part of the sync's line, because tools move and respell lines that are comments. */
const EXPLANATION = "# nl runs the lines with NL_LINE (nl help replace-cron)";
/** 1.6.0 has added this line. */
const OLD_EXPLANATION =
  "# Lines that start with #nl: run in nl. Edit them as usual. To undo: nl crontab release";

const MAIL_VARIABLES = ["MAILTO", "MAILFROM"];

/**
 * An installer does not recognize its line behind a prefix, and adds it again. That counts as removing
 * the prefix, so that the line runs once. A variable between them may give them different work,
 * unless it concerns only cron's mail. A line that is adopted several times is repeated on purpose.
 */
function splitReplaced(text: CrontabText): { kept: CrontabText; replaced: CrontabText } {
  let variables = 0;
  const keys = text.map((line) => {
    const read = readLine(line, false);
    if (read.kind === "variable" && !MAIL_VARIABLES.includes(read.name)) variables += 1;
    return `${variables} ${withoutPrefix(line)}`;
  });
  const equal = Map.groupBy(text, (_, at) => keys[at]);
  const isReplaced = (lines: CrontabText = []): boolean =>
    lines.length > 1 && lines.filter((line) => prefixOf(line) !== null).length === 1;
  const { kept = [], replaced = [] } = Object.groupBy(text, (line, at) =>
    prefixOf(line) !== null && isReplaced(equal.get(keys[at])) ? "replaced" : "kept",
  );
  return { kept, replaced };
}

export const withoutReplacedLines = (text: CrontabText): CrontabText => splitReplaced(text).kept;

/** The names in the prefixes of the lines that `withoutReplacedLines` omits. */
export const replacedPrefixes = (text: CrontabText): readonly string[] =>
  splitReplaced(text).replaced.flatMap((line) => prefixOf(line) ?? []);

/** The names in the prefixes of the lines that the crontab also has without one. */
export function repeatedPrefixes(text: CrontabText): readonly string[] {
  const all = new Set(text);
  return text.flatMap((line) => (all.has(withoutPrefix(line)) ? (prefixOf(line) ?? []) : []));
}

export const decoded = (line: string): string => Buffer.from(line, "latin1").toString();

export const withoutProbe = (text: CrontabText): CrontabText =>
  text.filter((line) => !line.endsWith(PROBE_MARK));

/** It comes first, where none of the crontab's variables applies. */
export const withProbe = (text: CrontabText, command: string): CrontabText => [
  `* * * * * ${command} ${PROBE_MARK}`,
  ...withoutProbe(text),
];

/** Removes the lines that `nl crontab adopt` adds, except the `@reboot` line. */
export const withoutAddedLines = (text: CrontabText): CrontabText =>
  withoutProbe(text).filter((line) => line !== OLD_EXPLANATION && !line.endsWith(ADOPT_CRON_MARK));

/** It comes first, outside any block that a tool rewrites. */
export const withSyncLine = (text: CrontabText, command: readonly string[]): CrontabText => [
  `* * * * * ${command.map(cronWord).join(" ")} ${EXPLANATION} ${ADOPT_CRON_MARK}`,
  ...text,
];

export const readInstalled = (env: World["env"]): CrontabText =>
  withoutReplacedLines(readAllLines(env));

export function readAllLines(env: World["env"]): CrontabText {
  const lines = readCronLines(env);
  if (lines.ok) return lines.value;
  throw nlFailure(
    "refused",
    `cannot read your crontab: ${lines.error}`,
    "make crontab -l and crontab -e work",
  );
}

/** The clock that stamps files lags behind by up to one tick of the kernel. */
const FILE_CLOCK_LAG_MILLIS = 20;

/**
 * Debian's cron compares modification times in whole seconds. If it loads the crontab between two
 * writes of the same second, it never sees the later one. For example, it would keep running the
 * lines that this write has moved to nl. Wait before reading the text to change, so that no edit is lost.
 */
export const awaitNextSecond = (): Promise<void> =>
  Bun.sleep(1000 - (Date.now() % 1000) + FILE_CLOCK_LAG_MILLIS);

export function install(text: CrontabText, env: World["env"]): void {
  const written = runTool(["crontab", "-"], env, text.map((line) => `${line}\n`).join(""));
  if (written.ok) return;
  const hint = "fix that, then repeat this command";
  throw nlFailure("refused", `cannot change your crontab: ${written.error}`, hint);
}
