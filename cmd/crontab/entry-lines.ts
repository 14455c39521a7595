import { hostname } from "node:os";
import { err, ok, type Result } from "../../engine/lib/result.ts";
import { machineTimezone } from "../../engine/node/zones/machine-timezone.ts";
import { ownUser } from "../agent/settings/account-flags.ts";
import { type CrontabOwner, scheduleOfLine } from "../schedules/crontab/cron-rules.ts";
import { type Fields, readCrontab } from "../schedules/crontab/read-crontab.ts";
import { readLine } from "../schedules/crontab/read-line.ts";
import { type CrontabText, decoded, prefixOf, withoutPrefix } from "./crontab-text.ts";
import { ESCAPES, type Measurement } from "./probe.ts";

/** A line that is neither a comment nor a variable, once its prefix is removed. */
export type EntryLine = {
  /** Its index in the crontab. */
  readonly at: number;
  readonly prefix: string | null;
  readonly text: string;
  readonly command: string;
  /** Its schedule, or why nl cannot run it as cron does. */
  readonly translate: () => Result<Fields, string>;
};

export type Surroundings = Pick<Measurement, "variables" | "escapes" | "umask">;

/** For a preview, which precedes the measurement. */
export const UNMEASURED: Surroundings = { variables: {}, escapes: ESCAPES.debian, umask: "022" };

/** Replaces bytes that a schedule cannot hold, so that they can be found after parsing. */
const UNREADABLE = "\ufffd";
const NOT_TEXT = "it or a variable has a carriage return, or bytes that are not UTF-8";

export function entryLines(crontab: CrontabText, measurement: Surroundings): readonly EntryLine[] {
  const owner = ownerWith(measurement);
  const { timezone, isDebian } = owner.cron;
  const text = crontab.map(asParsed).join("\n");
  const read = { file: "crontab", text, hasUsers: false, timezone: timezone ?? "", isDebian };
  return readCrontab(read).flatMap((item) => {
    if (item.kind !== "entry" && item.kind !== "error") return [];
    const line = crontab[item.line - 1] ?? "";
    const translate = (): Result<Fields, string> => {
      const parts = item.kind === "entry" ? [item.written, item.variables, owner] : [item.written];
      if (JSON.stringify(parts).includes(UNREADABLE)) return err(NOT_TEXT);
      const fields = item.kind === "entry" ? scheduleOfLine(item, owner) : err(item.message);
      return fields.ok ? ok({ ...fields.value, umask: measurement.umask }) : fields;
    };
    return {
      at: item.line - 1,
      prefix: prefixOf(line),
      text: decoded(withoutPrefix(line)),
      command: item.kind === "entry" ? item.command : "",
      translate,
    };
  });
}

/** Cron sees no variable behind a prefix, so it must not reach the following lines here either. */
function asParsed(line: string): string {
  const plain = decoded(withoutPrefix(line)).replaceAll("\r", UNREADABLE);
  return prefixOf(line) !== null && readLine(plain, false).kind === "variable" ? "-" : plain;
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
