import { localTime, offsetName } from "../../lib/time/local-time.ts";

const WORDS = new Intl.RelativeTimeFormat("en", { style: "narrow", numeric: "always" });

const UNITS = [
  ["day", 86_400_000],
  ["hour", 3_600_000],
  ["minute", 60_000],
  ["second", 1_000],
] as const;

/** Relative time in the largest whole unit: `5m ago`, `in 2h`. */
export function relativeTime(unixMillis: number, now: number): string {
  const millis = unixMillis - now;
  for (const [unit, size] of UNITS) {
    const count = Math.trunc(millis / size);
    if (count !== 0) return WORDS.format(count, unit);
  }
  return millis > 0 ? "in 0s" : "0s ago";
}

/** Date and time in the browser's time zone. */
export const clockTime = (unixMillis: number): string =>
  new Date(unixMillis).toLocaleString("en", {
    dateStyle: "medium",
    timeStyle: "medium",
    hourCycle: "h23",
  });

const [WEEKDAY, DATE] = [
  new Intl.DateTimeFormat("en", { weekday: "short" }),
  new Intl.DateTimeFormat("en", { month: "short", day: "numeric" }),
];
const WEEKDAY_MILLIS_MAX = 6 * 86_400_000;

/** `Tue 02:15` in the browser's time zone; `Jan 31` if it is about a week after `now`, or more. */
export function dayAndTime(at: number, now = at): string {
  if (at - now > WEEKDAY_MILLIS_MAX) return DATE.format(at);
  return `${WEEKDAY.format(at)} ${new Date(at).toTimeString().slice(0, "hh:mm".length)}`;
}

/** Formats in a schedule's time zone, to match the cron expression next to it. */
export function timeIn(timezone: string, time: string): string {
  const at = Date.parse(time);
  // The browser's own rules for the zone may differ from the cluster's.
  const wall = new Date(`${localTime(at, timezone).slice(0, 19)}Z`).toLocaleString("en", {
    timeZone: "UTC",
    weekday: "short",
    day: "numeric",
    month: "short",
    hour: "2-digit",
    minute: "2-digit",
    hourCycle: "h23",
  });
  return `${wall} ${offsetName(at, timezone)}`;
}
