import { existsSync, realpathSync } from "node:fs";
import { tryReadFile } from "../../../engine/storage/small-files/try-read-file.ts";

const UTC_RULE = /^(?:(?:UTC|GMT)[+-]?0*)?$/;

/**
 * The IANA name of the local time zone. `Intl` silently uses UTC if `TZ` is a path or a rule such
 * as `JST-9` (tzset(3)). A rule has no name, so it is returned unchanged and fails validation.
 */
export function machineTimezone(tz: string | undefined): string {
  if (tz === undefined) return new Intl.DateTimeFormat().resolvedOptions().timeZone;
  const value = tz.replace(/^:/, "");
  const name = (value.startsWith("/") ? readZoneFile(value) : value).replace(/^posix\//, "");
  if (UTC_RULE.test(name)) return "UTC";
  try {
    return new Intl.DateTimeFormat("en", { timeZone: name }).resolvedOptions().timeZone;
  } catch {
    return name;
  }
}

/** The name of the file in the zone database, or for a copy, the rule in its last line. */
function readZoneFile(path: string): string {
  if (!existsSync(path)) return path;
  const name = /\/zoneinfo[^/]*\/(.+)$/.exec(realpathSync(path))?.[1];
  return name ?? /\n([ -~]+)\n$/.exec(tryReadFile(path) ?? "")?.[1] ?? path;
}
