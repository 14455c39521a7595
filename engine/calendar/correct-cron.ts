import { onlyMisspelt } from "../lib/text/nearest.ts";

/** Corrections of invalid expressions. Each means what was written; a guess is no correction. */

export const NICKNAMES = "@hourly @daily @midnight @weekly @monthly @yearly @annually".split(" ");

const WEEKDAYS = "SUNDAY MONDAY TUESDAY WEDNESDAY THURSDAY FRIDAY SATURDAY".split(" ");
const MONTHS =
  "JANUARY FEBRUARY MARCH APRIL MAY JUNE JULY AUGUST SEPTEMBER OCTOBER NOVEMBER DECEMBER".split(
    " ",
  );

/** The cron fields in order, with the range of each. */
export const CRON_FIELDS = [
  { name: "minute", first: 0, last: 59, names: [] },
  { name: "hour", first: 0, last: 23, names: [] },
  { name: "day", first: 1, last: 31, names: [] },
  { name: "month", first: 1, last: 12, names: MONTHS },
  { name: "weekday", first: 0, last: 7, names: WEEKDAYS },
] as const;
type CronField = (typeof CRON_FIELDS)[number];

/** The expression with what can be corrected in it. The result may still be invalid. */
export function correctCron(expression: string): string {
  if (expression.startsWith("@"))
    return onlyMisspelt(expression.toLowerCase(), NICKNAMES) ?? expression;
  const written = expression.split(/\s+/);
  // Other schedulers add seconds or a year, and some also number the weekdays differently.
  if (written.length !== CRON_FIELDS.length) return dailyAt(expression) ?? expression;
  return CRON_FIELDS.map((field, at) =>
    (written[at] ?? "")
      .split(",")
      .map((part) => correctPart(part, field))
      .join(","),
  ).join(" ");
}

/** Converts a time of day, such as 2:15, to a cron expression; null for other text. */
export function dailyAt(text: string): string | null {
  const [, hour, minute] = /^([01]?\d|2[0-3]):([0-5]\d)$/.exec(text.trim()) ?? [];
  return hour === undefined ? null : `${Number(minute)} ${Number(hour)} * * *`;
}

function correctPart(part: string, { name, first, last, names }: CronField): string {
  const [, from, to] = /^(\d+)-(\d+)$/.exec(part) ?? [];
  if (Number(from) > Number(to)) return `${from}-${last},${first}-${to}`;
  // A step that reaches 7 would add Sunday.
  const [, start, step] = (name === "weekday" ? null : /^(\d*)\/(\d+)$/.exec(part)) ?? [];
  if (step !== undefined) return `${start || first}-${last}/${step}`;
  return part.replace(/[a-z]{3,}/gi, (word) => shortName(word.toUpperCase(), names) ?? word);
}

/** For a longer form of a name, or for a misspelling of only one name that keeps its initial. */
function shortName(word: string, names: readonly string[]): string | undefined {
  const forms = word.length === 3 ? names.map((name) => name.slice(0, 3)) : names;
  const meant = names.find((name) => name.startsWith(word)) ?? onlyMisspelt(word, forms);
  return meant?.[0] === word[0] ? meant?.slice(0, 3) : undefined;
}
