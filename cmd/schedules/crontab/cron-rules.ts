import { err, ok, type Result } from "../../../engine/lib/result.ts";
import { validationError } from "./as-schedules.ts";
import type { MachineCron } from "./machine-cron.ts";
import type { ConvertedEntry, Fields } from "./read-crontab.ts";

/** The owner of a crontab, and their machine. */
export type CrontabOwner = {
  readonly name: string;
  readonly home: string;
  readonly machine: string;
  readonly cron: MachineCron;
};

/** The schedule that runs an entry exactly as this machine's cron does, or why there is none. */
export function scheduleOfLine(entry: ConvertedEntry, owner: CrontabOwner): Result<Fields, string> {
  const { cron } = owner;
  if (entry.options.includes("n")) return err(MAILS_FAILURES);
  if (!cron.isDebian && Number(entry.variables["RANDOM_DELAY"] ?? 0) !== 0) {
    return err("RANDOM_DELAY moves it by a time that only cron knows");
  }
  const { notify: _, timezone: __, ...fields } = withCronRules(entry, owner);
  const timezone = (cron.isDebian ? null : entry.variables["CRON_TZ"]) ?? cron.timezone;
  if (timezone === null) return err("this machine's time zone has no name");
  const schedule = { ...fields, timezone };
  const error = validationError("line", schedule);
  return error === null ? ok(schedule) : err(error);
}

export const MAILS_FAILURES =
  "with -n, cron mails only the output of failures, which mailto cannot";

/** Spells out cron's rules as fields. A job that names its machine gets nothing from the shell that applies it. */
export function withCronRules(
  entry: ConvertedEntry,
  { name, home, machine, cron }: CrontabOwner,
): Fields {
  const { driver: _, ...fields } = entry.fields;
  const written = Object.entries(entry.variables).map(
    ([one, value]) => [one, cron.isDebian ? value.trimEnd() : value] as const,
  );
  const own = { SHELL: "/bin/sh", PATH: cron.path, HOME: home, ...Object.fromEntries(written) };
  const env: Record<string, string> = { ...Object.fromEntries(machineVariables(cron)), ...own };
  // Cron does not let a file change LOGNAME. A job has it by default.
  const logName = "LOGNAME" in env ? { LOGNAME: name } : {};
  // Debian's cron ignores a MAILTO that PAM has set.
  const addresses = ((cron.isDebian ? entry.variables : env)["MAILTO"] ?? name)
    .split(/[\s,]+/)
    .filter(Boolean);
  return {
    ...fields,
    command: [own.SHELL, "-c", entry.command],
    env: { ...env, ...logName },
    here: own.HOME,
    machine,
    overlap: entry.options.includes("s") ? "skip" : "allow",
    catch_up: "none",
    once: true,
    oversubscribe: true,
    kill_mode: "process",
    ...(addresses.length > 0 && { mailto: addresses.join(",") }),
  };
}

/** Those that start with `NL_` are for the nl command, and a job may not set them. */
export const machineVariables = ({ variables }: MachineCron): readonly [string, string][] =>
  Object.entries(variables).filter(([name]) => !name.startsWith("NL_"));
