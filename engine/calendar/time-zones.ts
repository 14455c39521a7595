import { nearest } from "../lib/nearest.ts";
import { succeeds } from "../lib/result.ts";
import type { CronError } from "./cron-error.ts";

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
