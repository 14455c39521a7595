const WORDS = /^(?:(yesterday|today|tomorrow)(?: +|$))?(?:([01]?\d|2[0-3]):([0-5]\d)(:[0-5]\d)?)?$/;
const DAYS: Readonly<Record<string, number>> = { yesterday: -1, today: 0, tomorrow: 1 };

/** A time of day without a day, such as `03:00`. */
export const isTimeOfDay = (text: string): boolean => /^\d/.test(text) && WORDS.test(text);

/**
 * Rewrites `03:00`, `yesterday`, `today 22:00` or `now` as `2026-12-24` or `2026-12-24 03:00:00`, and
 * returns other text unchanged. `clock` is the present in the zone that is meant, in the form
 * `2026-12-24T12:00:00`. A time of day by itself is its latest or its next occurrence.
 */
export function expandTimeWords(
  text: string,
  clock: string,
  occurrence: "latest" | "next",
): string {
  const [today, timeNow] = [clock.slice(0, 10), clock.slice(11, 19)];
  const words = text.trim().toLowerCase();
  if (words === "now") return `${today} ${timeNow}`;
  const [, day, hours, minutes, seconds = ":00"] = WORDS.exec(words) ?? [];
  if (hours === undefined) return day === undefined ? text : addDays(today, DAYS[day] ?? 0);
  const time = `${hours.padStart(2, "0")}:${minutes}${seconds}`;
  const implied = Number(occurrence === "next") - Number(time > timeNow);
  return `${addDays(today, DAYS[day ?? ""] ?? implied)} ${time}`;
}

function addDays(date: string, days: number): string {
  return new Date(Date.parse(date) + days * 86_400_000).toISOString().slice(0, 10);
}
