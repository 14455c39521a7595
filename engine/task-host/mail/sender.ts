import { existsSync } from "node:fs";
import type { JobSpec } from "../../model/job-spec.ts";

/** Debian's cron names its file `cron`. */
const CRONIE_PAM_FILE = "/etc/pam.d/crond";
const VARIABLE = /\$(?:\{(\w+)\}|(\w+))/g;

/**
 * Sets MAILFROM to the sender that the machine's cron would use. cronie expands its variables, and
 * defaults to the account. Debian's cron defaults to root.
 */
export function withSender(
  spec: JobSpec,
  accountName: string,
  hasCronie = existsSync(CRONIE_PAM_FILE),
): JobSpec {
  const known = new Map(Object.entries({ USER: accountName, LOGNAME: accountName, ...spec.env }));
  const expanded = (spec.env["MAILFROM"] ?? "").replace(
    VARIABLE,
    (_, braced?: string, bare?: string) => known.get(braced ?? bare ?? "") ?? "",
  );
  return { ...spec, env: { ...spec.env, MAILFROM: expanded || (hasCronie ? accountName : "") } };
}
