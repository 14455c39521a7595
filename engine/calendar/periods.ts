import { instantOf } from "./time-zones.ts";

/** Leaves space for the longest interval after the start of Unix time. */
const EARLIEST = Date.UTC(1972, 0, 1);
const DAY_MILLIS = 86_400_000;
const DATE = /^\d{4}-\d\d-\d\d$/;

/** The first millisecond of a date or a time in a zone. Null if the text is neither. */
export function startOf(text: string, timezone: string): number | null {
  const at = instantOf(DATE.test(text) ? `${text} 00:00` : text, timezone);
  return at !== null && at >= EARLIEST ? at : null;
}

/** A date includes the whole day, however many hours it has, and a time its whole second. */
export function endOf(text: string, timezone: string): number | null {
  const start = startOf(text, timezone);
  if (start === null) return null;
  if (!DATE.test(text)) return start + 999;
  const [nextDay = ""] = new Date(Date.parse(text) + DAY_MILLIS).toISOString().split("T");
  return (startOf(nextDay, timezone) ?? start + DAY_MILLIS) - 1;
}
