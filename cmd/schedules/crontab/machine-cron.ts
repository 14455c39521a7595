import { existsSync } from "node:fs";
import { machineTimezone } from "../../../engine/node/zones/machine-timezone.ts";
import { tryReadFile } from "../../../engine/storage/small-files/try-read-file.ts";

/** What this machine's cron adds to a crontab. It never sees the variables of a user's shell. */
export type MachineCron = {
  /** Null if the zone has no name. */
  readonly timezone: string | null;
  /** The variables that every entry gets, unless its crontab sets them. */
  readonly variables: Readonly<Record<string, string>>;
  /** The PATH of an entry whose crontab sets none. */
  readonly path: string;
  /**
   * Unlike cronie, Debian's cron ignores CRON_TZ, drops blanks at the end of a quoted value, and reads
   * two backslashes in a command as one.
   */
  readonly isDebian: boolean;
};

/** Cron has `pam_env` read these, in this order. */
const VARIABLE_FILES = ["/etc/environment", "/etc/default/locale"];

const UNIT_FILES = ["/etc/systemd/system/cron.service", "/lib/systemd/system/cron.service"];
const SYSTEMD_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

export function readMachineCron(): MachineCron {
  const text = VARIABLE_FILES.map((path) => tryReadFile(path) ?? "").join("\n");
  const variables = parsePamVariables(text);
  const unit = UNIT_FILES.map((path) => tryReadFile(path)).find(Boolean) ?? "";
  return {
    timezone: machineTimezone(undefined),
    variables,
    path: defaultPath(unit, variables),
    isDebian: existsSync("/etc/pam.d/cron"),
  };
}

/** Ubuntu starts cron with `-P`, so that it sets no PATH of its own. */
export const defaultPath = (unit: string, { PATH }: MachineCron["variables"]): string =>
  /^ExecStart=.*\s-P(?:\s|$)/m.test(unit) ? (PATH ?? SYSTEMD_PATH) : "/usr/bin:/bin";

/** Whether `tz`, a value of TZ, has cron's offsets in winter and in summer. A zone has many names. */
export function isZoneOfCron({ timezone }: MachineCron, tz: string): boolean {
  const year = new Date().getUTCFullYear();
  const clocks = (timeZone: string | null): string | null =>
    timeZone &&
    [0, 6]
      .map((month) => new Date(Date.UTC(year, month)).toLocaleString("en", { timeZone }))
      .join();
  return clocks(machineTimezone(tz)) === clocks(timezone);
}

/** As pam_env(8) does, and unlike a shell: `#` always starts a comment, and nothing is expanded. */
export function parsePamVariables(text: string): Readonly<Record<string, string>> {
  const lines = text.replaceAll("\\\n", "").split("\n");
  return Object.fromEntries(
    lines.flatMap((line) => {
      const [, name, value = ""] = /^[ \t]*(?:export )?([A-Za-z_]\w*)=([^#]*)/.exec(line) ?? [];
      return name === undefined ? [] : [[name, value.replace(/^["'](.*?)["']?$/, "$1")]];
    }),
  );
}
