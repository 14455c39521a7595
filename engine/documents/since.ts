import { err, ok, type Result } from "../lib/result.ts";
import { parseDuration } from "./durations.ts";
import { expandTimeWords } from "./time-words.ts";

/** A date, optionally with a time and a time zone. */
const DATE = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?)(Z|[+-]\d\d:\d\d)?)?$/;

/** Unix milliseconds of "2h" ago, of "03:00" or "yesterday" in local time, or of a date. */
export function parseSince(text: string, now: number): Result<number, string> {
  if (text === "now") return ok(now);
  const clock = new Date(now - new Date(now).getTimezoneOffset() * 60_000).toISOString();
  const at = parseDate(expandTimeWords(text, clock, "latest"), "");
  if (at !== null) return ok(at);
  const ago = parseDuration(text);
  if (!ago.ok)
    return err(
      "must be a time such as 90s, 2h, 7d, 03:00 or yesterday, or a date such as 2026-12-24T10:00",
    );
  return ok(Math.max(now - ago.value, 0));
}

/**
 * Null if the text is not a date. A date without a zone uses `zone`: `Z`, or empty for local time.
 */
export function parseDate(text: string, zone: "Z" | ""): number | null {
  const [, day = "", time = "00:00", own = zone] = DATE.exec(text) ?? [];
  const [at, dayStart] = [Date.parse(`${day}T${time}${own}`), Date.parse(day)];
  // February 31 would roll over into March.
  if (Number.isNaN(at) || !new Date(dayStart).toISOString().startsWith(day)) return null;
  return Math.max(at, 0);
}
