import { succeeds } from "../lib/result.ts";
import { onlyMisspelt } from "../lib/text/nearest.ts";
import { zoneRules } from "../lib/time/zone-rules.ts";
import type { CronError } from "./cron-error.ts";

/** Null for a valid named time zone, as known to the cluster's machines. */
export function timezoneError(name: string): CronError | null {
  if (/^[A-Za-z]/.test(name) && isKnown(name)) return null;
  const suggestion = correctZone(name);
  return {
    message: `"${name}" is not a time zone`,
    suggestion:
      suggestion === null ? "for example Europe/Paris, or UTC" : `did you mean ${suggestion}?`,
  };
}

/** Zones that have been found valid. Their letter case is free, so there is a limit. */
const known = new Set<string>();
const KNOWN_MAX = 1_024;

function isKnown(timeZone: string): boolean {
  if (timeZone === "UTC" || known.has(timeZone)) return true;
  // Constructing a formatter is the only way to validate a zone.
  if (!succeeds(() => new Intl.DateTimeFormat("en", { timeZone }))) return false;
  if (known.size < KNOWN_MAX) known.add(timeZone);
  return true;
}

/** Names such as `US/Eastern` and `Etc/GMT+1` name no city, and resemble what means something else. */
const CITY_ZONE =
  /^(?:Africa|America|Antarctica|Arctic|Asia|Atlantic|Australia|Europe|Indian|Pacific)\//;
/** Many other cities differ from a shorter name by one letter. */
const CITY_LETTERS_MIN = 5;

/** For a city without its continent, or one wrong letter. A merely similar name is another place. */
function correctZone(name: string): string | null {
  const names = [...Intl.supportedValuesOf("timeZone"), ...zoneRules().names()];
  const zones = new Map(names.map((zone) => [zone.toLowerCase(), zone]));
  const wanted = name.trim().replaceAll(" ", "_").toLowerCase();
  const [named, another] = [...zones.keys()].filter((zone) => cityOf(zone) === wanted);
  const meant = zones.has(wanted) ? wanted : (named ?? onlyMisspelt(wanted, zones.keys()) ?? "");
  const zone = zones.get(meant) ?? "";
  const isSafe = meant === wanted || cityOf(meant).length >= CITY_LETTERS_MIN;
  return another === undefined && CITY_ZONE.test(zone) && isSafe ? zone : null;
}

const cityOf = (zone: string): string => zone.slice(zone.lastIndexOf("/") + 1);
