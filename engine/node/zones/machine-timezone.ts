import { existsSync, readFileSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { orNull } from "../../lib/result.ts";
import { spanAt, type Zone } from "../../lib/time/zone-rules.ts";
import { parseTzif } from "./parse-tzif.ts";
import { shippedRules } from "./shipped-rules.ts";

type Period = readonly [from: number, until: number];

const LOCAL_TIME = "/etc/localtime";
const UTC_RULE = /^(?:(?:UTC|GMT)[+-]?0*)?$/;
const YEAR_MILLIS = 366 * 86_400_000;
/** Editions of the rules agree about these years. */
const SETTLED: Period = [Date.UTC(2000, 0), Date.UTC(2015, 0)];

/**
 * The IANA name of the zone that cron and date(1) use here, or null if it is unknown. `Intl` cannot
 * be trusted: it guesses from an abbreviation, and takes a rule such as `JST-9` for UTC.
 *
 * Invariants: the name of a copied file has the file's offsets for the next year. The name of a link
 * may also belong to another edition of the same zone.
 *
 * Example: a container's /etc/localtime links to Etc/UTC, and the host's file for Shanghai is mounted
 * over it. UTC has other offsets, so the zones are searched, and Asia/Shanghai agrees since 1920.
 */
export function machineTimezone(tz: string | undefined, now = Date.now()): string | null {
  if (tz === undefined) return existsSync(LOCAL_TIME) ? zoneOfFile(LOCAL_TIME, now) : "UTC";
  const value = tz.replace(/^:/, "");
  return value.startsWith("/") ? zoneOfFile(value, now) : validName(value);
}

function zoneOfFile(path: string, now: number): string | null {
  const file = orNull(() => readFileSync(path));
  if (file === null) return null;
  const actual = parseTzif(file);
  if (actual?.offsets.every((offset) => offset === 0)) return "UTC";
  const [, target] = /\/zoneinfo[^/]*\/(.+)$/.exec(realpathSync(path)) ?? [];
  const linked = target === undefined ? null : validName(target);
  // As for a file that counts leap seconds.
  if (actual === undefined) return linked;
  // The machine's own file for a name may be the one that is mounted over.
  const rules = shippedRules();
  const fits = (period: Period) => (name: string) =>
    haveSameOffsets(actual, rules.zone(name), period) && validName(name) !== null;
  const fitsNextYear = fits([now, now + YEAR_MILLIS]);
  if (linked !== null && (fitsNextYear(linked) || fits(SETTLED)(linked))) return linked;
  const stated = orNull(() => readFileSync(join(dirname(path), "timezone"), "utf8").trim());
  if (stated !== null && fitsNextYear(stated)) return stated;
  const guessed = new Intl.DateTimeFormat().resolvedOptions().timeZone;
  const names = [guessed, ...rules.names()].filter(fitsNextYear);
  const since = (year: number): string | undefined => names.find(fits([Date.UTC(year, 0), now]));
  // Only their early years tell Tokyo from Jayapura, but editions differ most about those years.
  return since(1920) ?? since(1970) ?? since(2000) ?? null;
}

function haveSameOffsets(one: Zone, other: Zone | undefined, [from, until]: Period): boolean {
  if (other === undefined) return false;
  const changes = [...one.bounds, ...other.bounds].filter((at) => at > from && at < until);
  return [from, ...changes].every(
    (at) => one.offsets[spanAt(one, at)] === other.offsets[spanAt(other, at)],
  );
}

function validName(text: string): string | null {
  const timeZone = text.replace(/^(?:posix|right)\//, "");
  if (UTC_RULE.test(timeZone)) return "UTC";
  return orNull(() => new Intl.DateTimeFormat("en", { timeZone }).resolvedOptions().timeZone);
}

export const unknownZoneText = (tz: string | undefined): string =>
  `this machine's time zone is unknown, because ${tz === undefined ? LOCAL_TIME : `TZ=${tz}`} matches no named zone`;
