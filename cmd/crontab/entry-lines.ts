import { hostname } from "node:os";
import { err, ok, type Result } from "../../engine/lib/result.ts";
import { machineTimezone } from "../../engine/node/zones/machine-timezone.ts";
import { uncommonField } from "../../engine/schedules/documents-parser.ts";
import { ownUser } from "../agent/settings/account-flags.ts";
import { type CrontabOwner, scheduleOfLine } from "../schedules/crontab/cron-rules.ts";
import {
  type ConvertedEntry,
  type Fields,
  type Item,
  readCrontab,
} from "../schedules/crontab/read-crontab.ts";
import { readLine } from "../schedules/crontab/read-line.ts";
import { type CrontabText, decoded } from "./crontab-text.ts";
import { hasLatePrefix, hasOldPrefix, prefixOf, SHELLS, withoutPrefix } from "./prefix.ts";
import { ESCAPES, type Measurement } from "./probe.ts";

/** A line that is neither a comment nor a variable, once its prefix is removed. */
export type EntryLine = {
  /** Its index in the crontab. */
  readonly at: number;
  readonly prefix: string | null;
  /** Whether it has the prefix of 1.6.0, which hides it from cron in any case. */
  readonly isOld: boolean;
  readonly text: string;
  readonly command: string;
  /** Why the line belongs in cron, although nl could make a schedule of it. */
  readonly obstacle: string | null;
  /** Whether cron may run it despite its prefix, so that nl must not. */
  readonly mayRunInCron: boolean;
  /** Its schedule, or why nl cannot run it as cron does. */
  readonly translate: () => Result<Fields, string>;
};

export type Surroundings = Pick<Measurement, "variables" | "escapes" | "umask">;

/** For a preview, which precedes the measurement. */
export const UNMEASURED: Surroundings = { variables: {}, escapes: ESCAPES.debian, umask: "022" };

/** Replaces bytes that a schedule cannot hold, so that they can be found after parsing. */
const UNREADABLE = "\ufffd";
const NOT_TEXT = "it or a variable has a carriage return, or bytes that are not UTF-8";

const KNOWN_SHELL = new RegExp(`(?:^|/)${SHELLS}\\s*$`);
/** Debian's cron accepts commands of up to 998 bytes, and the longest prefix has 78. */
const LINE_BYTES_MAX = 920;

export function entryLines(crontab: CrontabText, measurement: Surroundings): readonly EntryLine[] {
  const owner = ownerWith(measurement);
  const { timezone, isDebian } = owner.cron;
  const text = crontab.map(asParsed).join("\n");
  const read = { file: "crontab", text, hasUsers: false, timezone: timezone ?? "", isDebian };
  return readCrontab(read).flatMap((item) => {
    if (item.kind !== "entry" && item.kind !== "error") return [];
    const line = crontab[item.line - 1] ?? "";
    const placed = placement(item.kind === "entry" ? item : null, line);
    const translate = (): Result<Fields, string> =>
      placed.obstacle !== null && !placed.isOld
        ? err(placed.obstacle)
        : translated(item, owner, measurement.umask);
    return {
      at: item.line - 1,
      prefix: prefixOf(line),
      ...placed,
      text: decoded(withoutPrefix(line)),
      command: item.kind === "entry" ? item.command : "",
      translate,
    };
  });
}

function translated(
  item: Extract<Item, { kind: "entry" | "error" }>,
  owner: CrontabOwner,
  umask: string,
): Result<Fields, string> {
  const parts = item.kind === "entry" ? [item.written, item.variables, owner] : [item.written];
  if (JSON.stringify(parts).includes(UNREADABLE)) return err(NOT_TEXT);
  const fields = item.kind === "entry" ? scheduleOfLine(item, owner) : err(item.message);
  return fields.ok ? ok({ ...fields.value, umask }) : fields;
}

function placement(
  entry: ConvertedEntry | null,
  line: string,
): Pick<EntryLine, "isOld" | "obstacle" | "mayRunInCron"> {
  const isOld = hasOldPrefix(line);
  const unstoppable = entry && whyUnstoppable(entry, line);
  const obstacle = unstoppable ?? (entry && obstacleOf(entry, line));
  return { isOld, obstacle, mayRunInCron: unstoppable !== null && !isOld };
}

/** Why a prefix does not keep cron from running the line, or null. */
function whyUnstoppable({ variables }: ConvertedEntry, line: string): string | null {
  const shell = variables["SHELL"] ?? "/bin/sh";
  if (!KNOWN_SHELL.test(shell)) return `its SHELL is ${shell}, which may not exit at the prefix`;
  return hasLatePrefix(line) ? "its prefix is not at the start of its command" : null;
}

function obstacleOf({ fields }: ConvertedEntry, line: string): string | null {
  const field = uncommonField(String(fields["cron"]));
  if (field !== null) return `cron may read "${field}" unlike nl; list the values, as in 6,0`;
  const needsPrefix = prefixOf(line) === null || hasOldPrefix(line);
  return needsPrefix && line.length > LINE_BYTES_MAX
    ? "with a prefix, it would be too long for cron; move the command into a script"
    : null;
}

/** Cron sees no variable behind the old prefix, so it must not reach the following lines here either. */
function asParsed(line: string): string {
  const plain = decoded(withoutPrefix(line)).replaceAll("\r", UNREADABLE);
  return hasOldPrefix(line) && readLine(plain, false).kind === "variable" ? "-" : plain;
}

function ownerWith({ variables, escapes }: Surroundings): CrontabOwner {
  const { name, home } = ownUser();
  const cron = {
    timezone: machineTimezone(undefined),
    variables,
    path: variables["PATH"] ?? "/usr/bin:/bin",
    isDebian: escapes === ESCAPES.debian,
  };
  return { name, home: variables["HOME"] ?? home, machine: hostname(), cron };
}
