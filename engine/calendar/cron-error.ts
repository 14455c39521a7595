import { Cron } from "croner";
import { nearest } from "../lib/nearest.ts";
import { CRON_EXPRESSIONS_MAX, cronExpressions } from "../model/cron-list.ts";

/** The error and a suggested correction, which is empty if there is none. */
export type CronError = { readonly message: string; readonly suggestion: string };

const NICKNAMES = ["@hourly", "@daily", "@midnight", "@weekly", "@monthly", "@yearly", "@annually"];
const WEEKDAYS = ["SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"];
const MONTHS = ["JAN", "FEB", "MAR", "APR", "MAY", "JUN", "JUL", "AUG", "SEP", "OCT", "NOV", "DEC"];

/** The cron fields in order, with the largest value of each. */
const FIELDS = [
  { name: "minute", first: 0, last: 59, names: [] },
  { name: "hour", first: 0, last: 23, names: [] },
  { name: "day", first: 1, last: 31, names: [] },
  { name: "month", first: 1, last: 12, names: MONTHS },
  { name: "weekday", first: 0, last: 7, names: WEEKDAYS },
] as const;
type CronField = (typeof FIELDS)[number];

const FIVE = "five: minute hour day month weekday";
/** Enough to list every value of every field. */
const LENGTH_MAX = 500;

/** Null when the expression, or each one of a list, is valid. */
export function cronError(cron: string): CronError | null {
  const expressions = cronExpressions(cron);
  if (expressions.length > CRON_EXPRESSIONS_MAX) {
    const message = `has more than ${CRON_EXPRESSIONS_MAX} expressions`;
    return { message, suggestion: "combine some with commas: 0 6,15 * * *" };
  }
  return expressions.map(expressionError).find((error) => error !== null) ?? null;
}

function expressionError(cron: string): CronError | null {
  if (cron.length > LENGTH_MAX) {
    return { message: `is longer than ${LENGTH_MAX} characters`, suggestion: "use ranges: 0-30" };
  }
  return isRight(cron) ? null : syntaxError(cron);
}

function syntaxError(cron: string): CronError {
  const own = ownField(cron.trim());
  if (own !== null) return { message: `"${cron}" is not standard cron syntax`, suggestion: own };
  if (cron.trim().startsWith("@")) {
    const suggestion = nearest(cron.trim().toLowerCase(), NICKNAMES);
    return cronFailure(`"${cron}" is not one of ${NICKNAMES.join(", ")}`, suggestion ?? "");
  }
  const daily = dailyAt(cron);
  if (daily !== null) return cronFailure(`"${cron}" is not a cron expression`, daily);
  const fields = cron.trim().split(/\s+/);
  if (fields.length !== FIELDS.length) {
    const suggestion =
      fields.length > FIELDS.length ? fields.slice(-5) : [...fields, "*", "*", "*", "*"];
    return cronFailure(
      `"${cron}" has ${fields.length} fields; cron has ${FIVE}`,
      suggestion.slice(0, 5).join(" "),
    );
  }
  const wrong = FIELDS.findIndex((_, at) => !isRight(only(fields, at)));
  const field = FIELDS[wrong];
  if (field === undefined) return cronFailure(`"${cron}" is not a cron expression`, "");
  const written = fields[wrong] ?? "";
  const { name, first, last, names } = field;
  const words = names.length === 0 ? "" : `, or ${names[0]} to ${names.at(-1)}`;
  const suggestion = repaired(written, field).map((text) => fields.with(wrong, text).join(" "));
  return cronFailure(
    `"${written}" is not a valid ${name} (${first} to ${last}${words})`,
    suggestion.find(isRight) ?? "",
  );
}

/** Detects extras that other schedulers allow in the expression but nl takes as separate fields. */
function ownField(cron: string): string | null {
  const [, zone, rest] = /^(?:CRON_)?TZ=(\S+)\s+(.+)$/.exec(cron) ?? [];
  if (zone !== undefined) return `timezone: ${zone}, and cron: "${rest}"`;
  // Minutes restart every hour, so a step longer than an hour does not work.
  const [, minutes] = /^\*\/([1-9]\d*)(?:\s+\*){4}$/.exec(cron) ?? [];
  if (minutes !== undefined) return `every: ${minutes}m, without cron`;
  const [, pause] = /^@every\s+(\S+)$/.exec(cron) ?? [];
  return pause === undefined ? null : `every: ${pause}, without cron`;
}

/** Converts a time of day, such as 2:15, to a cron expression; null for other text. */
export function dailyAt(text: string): string | null {
  const [, hour, minute] = /^(\d{1,2}):(\d{2})$/.exec(text.trim()) ?? [];
  return hour === undefined ? null : `${Number(minute)} ${Number(hour)} * * *`;
}

/** croner parses any text with a colon as a date. */
const isRight = (cron: string): boolean =>
  !cron.includes(":") && Cron.validate(cron, { mode: "5-part" }).valid;

const cronFailure = (message: string, suggestion: string): CronError => ({
  message,
  suggestion: isRight(suggestion) ? `did you mean "${suggestion}"?` : 'for example "15 2 * * *"',
});

/** Checks one field by combining it with fields that are known to be valid. */
const only = (fields: readonly string[], at: number): string =>
  fields.map((field, i) => (i === at ? field : "*")).join(" ");

/** Possible corrections, most likely first. */
function repaired(written: string, field: CronField): readonly string[] {
  const { first, last, names } = field;
  // Hour 24 and minute 60 mean 0 of the next day or hour.
  const within = (value: number): number =>
    value === last + 1 && first === 0 ? 0 : Math.min(Math.max(value, first), last);
  return [
    written.replace(/\d+/g, (digits) => String(within(Number(digits)))),
    written.replace(/^(\d+)-(\d+)$/, (_, from, to) => `${from}-${last},${first}-${to}`),
    written.replace(/^(\d*)\/(\d+)$/, (_, from, step) => `${from || first}-${last}/${step}`),
    written.replace(/[a-z]+/gi, (name) => nearest(name.toUpperCase().slice(0, 3), names) ?? name),
  ];
}
