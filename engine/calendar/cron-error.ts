import { succeeds } from "../lib/result.ts";
import { CRON_EXPRESSIONS_MAX, cronExpressions, joinCron } from "../lib/time/cron-list.ts";
import { CRON_FIELDS, correctCron, NICKNAMES } from "./correct-cron.ts";
import { cronOf } from "./cron-times.ts";

/** The error, and a correction or an example. */
export type CronError = { readonly message: string; readonly suggestion: string };

/** Enough to list every value of every field. */
const LENGTH_MAX = 500;

/** Null when the expression, or each one of a list, is valid. */
export function cronError(cron: string): CronError | null {
  const expressions = cronExpressions(cron);
  if (expressions.length > CRON_EXPRESSIONS_MAX) {
    const message = `has more than ${CRON_EXPRESSIONS_MAX} expressions`;
    return { message, suggestion: "list several values in one field, with commas" };
  }
  if (expressions.some(({ length }) => length > LENGTH_MAX)) {
    return { message: `is longer than ${LENGTH_MAX} characters`, suggestion: "use ranges: 0-30" };
  }
  const wrong = expressions.find((expression) => !isRight(expression));
  if (wrong === undefined) return null;
  const own = expressions.length === 1 ? ownField(wrong) : null;
  if (own !== null) return { message: `"${wrong}" is not standard cron syntax`, suggestion: own };
  const corrected = expressions.map((one) => (isRight(one) ? one : correctCron(one)));
  const suggestion = corrected.every(isRight)
    ? `did you mean "${joinCron(corrected)}"?`
    : 'for example, "15 2 * * *" is every day at 02:15 (nl help schedules)';
  return { message: problemOf(wrong), suggestion };
}

function problemOf(expression: string): string {
  if (expression.startsWith("@")) return `"${expression}" is not one of ${NICKNAMES.join(", ")}`;
  const fields = expression.split(/\s+/);
  if (fields.length > 1 && fields.length !== CRON_FIELDS.length) {
    const five = "five: minute hour day month weekday";
    const extra = fields.length > CRON_FIELDS.length ? ", without seconds or a year" : "";
    return `"${expression}" has ${fields.length} fields; cron has ${five}${extra}`;
  }
  const wrong =
    fields.length > 1 ? CRON_FIELDS.findIndex((_, at) => !isRight(only(fields, at))) : -1;
  const field = CRON_FIELDS[wrong];
  if (field === undefined) return `"${expression}" is not a cron expression`;
  const { name, first, last, names } = field;
  const short = names.map((one) => one.slice(0, 3));
  const words = short.length === 0 ? "" : `, or ${short[0]} to ${short.at(-1)}`;
  return `"${fields[wrong]}" is not a valid ${name} (${first} to ${last}${words})`;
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

/** croner parses any text with a colon as a date. */
const isRight = (cron: string): boolean => !cron.includes(":") && succeeds(() => cronOf(cron));

/** Checks one field by combining it with fields that are known to be valid. */
const only = (fields: readonly string[], at: number): string =>
  fields.map((field, i) => (i === at ? field : "*")).join(" ");
