import { nearest } from "../lib/nearest.ts";
import { succeeds } from "../lib/result.ts";
import type { UnixMillis } from "../model/ids.ts";
import type { CronError } from "./cron-error.ts";
import { nextDateTime } from "./cron-times.ts";

/** Null for a valid named time zone, as known to the cluster's machines. */
export function timezoneError(name: string): CronError | null {
  if (/^[A-Za-z]/.test(name) && isKnown(name)) return null;
  const suggestion = nearestZone(name);
  return {
    message: `"${name}" is not a time zone`,
    suggestion:
      suggestion === null ? "for example Europe/Paris, or UTC" : `did you mean ${suggestion}?`,
  };
}

function isKnown(timeZone: string): boolean {
  // Constructing a formatter is the only way to validate a zone.
  return succeeds(() => new Intl.DateTimeFormat("en", { timeZone }));
}

/** Usually the name is slightly misspelled or lacks its continent. */
function nearestZone(name: string): string | null {
  const zones = Intl.supportedValuesOf("timeZone");
  const wanted = name.trim().replaceAll(" ", "_").toLowerCase();
  const cities = new Map(zones.map((zone) => [cityOf(zone).toLowerCase(), zone]));
  const lower = new Map(zones.map((zone) => [zone.toLowerCase(), zone]));
  const city = cities.get(wanted) ?? cities.get(nearest(wanted, cities.keys()) ?? "");
  return lower.get(nearest(wanted, lower.keys()) ?? "") ?? city ?? null;
}

const cityOf = (zone: string): string => zone.slice(zone.lastIndexOf("/") + 1);

const WALL_TIME = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d)(:\d\d)?(Z|[+-]\d\d:\d\d)?$/;

/** The largest offset of any zone from UTC. */
const OFFSET_MILLIS_MAX = 15 * 3_600_000;

/**
 * Parses `2026-12-24 18:00` as an instant, or returns null. Uses the zone unless the text has an
 * offset. A skipped time maps to the end of the gap, and a repeated time to its first occurrence.
 */
export function instantOf(text: string, timezone: string): UnixMillis | null {
  const [, day, time, seconds = ":00", zone] = WALL_TIME.exec(text.trim()) ?? [];
  if (day === undefined) return null;
  const wall = `${day}T${time}${seconds}`;
  const asUtc = Date.parse(`${wall}Z`);
  // An invalid date, such as 30 February, round-trips to a different one.
  if (Number.isNaN(asUtc) || !new Date(asUtc).toISOString().startsWith(wall)) return null;
  if (zone !== undefined) return Date.parse(wall + zone) as UnixMillis;
  const date = new Date(asUtc);
  const cron = [
    date.getUTCMinutes(),
    date.getUTCHours(),
    date.getUTCDate(),
    date.getUTCMonth() + 1,
  ];
  const minute = nextDateTime(
    `${cron.join(" ")} *`,
    timezone,
    (asUtc - OFFSET_MILLIS_MAX) as UnixMillis,
  );
  return minute === null ? null : ((minute + date.getUTCSeconds() * 1_000) as UnixMillis);
}
