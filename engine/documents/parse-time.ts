import { type Period, periodOfText } from "../calendar/periods.ts";
import { err, ok, type Result } from "../lib/result.ts";
import { localDate, localTime } from "../lib/time/local-time.ts";
import { parseDuration } from "./durations.ts";

/** The one parser of the times that flags and routes take (`nl help past-runs`). */

export type TimeContext = {
  readonly now: number;
  readonly timezone: string;
  /** Whether `03:00`, `monday` and `2h` lie ahead. By default they have passed. */
  readonly isFuture?: boolean;
  /** Whether `7d` is that whole date, as when it selects runs. By default it is an instant. */
  readonly prefersDate?: boolean;
};

export type ParsedTime = Period & {
  /** As `periodOfText` reads it, without any reference to the present. */
  readonly text: string;
  readonly isDate: boolean;
};

export const TIME_FORMS = '7d, 03:00, yesterday, monday, 12-24, 2026-12-24 or "2026-12-24 03:00"';

const DAY_MILLIS = 86_400_000;
const RELATIVE_DAYS = ["yesterday", "today", "tomorrow"];
const WEEKDAYS = ["sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"];
/** From one 29 February to the next. */
const SEARCHED_DAYS_MAX = 8 * 366;

const DAY_AND_TIME =
  /^(?:([a-z]+|(?:\d{4}-)?\d\d-\d\d)(?: +|$))?(?:([01]?\d|2[0-3])(:[0-5]\d)(:[0-5]\d)?)?$/;
/** As lists print it; earlier releases printed `GMT+1`. */
const NAMED_OFFSET = / (?:UTC|GMT)(?:([+−-])(\d\d?)(:\d\d)?)?$/;

/** The error continues a sentence that starts with the text. */
export function parseTime(given: string, context: TimeContext): Result<ParsedTime, string> {
  const text = absoluteText(given.trim(), context);
  const period = periodOfText(text, context.timezone);
  if (period === null) return err(`is not a date or a time, such as ${TIME_FORMS}`);
  return ok({ ...period, text, isDate: !text.includes(":") });
}

/** The first millisecond of a time, but not before 1970. */
export function parseInstant(given: string, context: TimeContext): Result<number, string> {
  const time = parseTime(given, context);
  return time.ok ? ok(Math.max(time.value.from, 0)) : time;
}

/** A time of day without a day, such as `03:00`. */
export const isTimeOfDay = (text: string): boolean => /^\d\d?:/.test(text.trim());

/** Whether a valid time means the same whenever it is given. */
export const isAbsoluteTime = (text: string): boolean => /^\d{4}-/.test(text.trim());

function absoluteText(text: string, context: TimeContext): string {
  const words = text.toLowerCase();
  const distance = words === "now" ? ok(0) : parseDuration(text);
  if (distance.ok) return distantTime(distance.value, context, /^\d+d$/.test(text));
  const [, day, hours, minutes, seconds = ""] = DAY_AND_TIME.exec(words) ?? [];
  if (day === undefined && hours === undefined) return text.replace(NAMED_OFFSET, numericOffset);
  const time = hours === undefined ? "" : ` ${hours.padStart(2, "0")}${minutes}${seconds}`;
  return `${dateOf(day, time.trim(), context)}${time}`;
}

function distantTime(millis: number, context: TimeContext, isWholeDays: boolean): string {
  const { now, timezone, isFuture, prefersDate } = context;
  const shift = isFuture ? millis : -Math.min(millis, now);
  const at = new Date(
    prefersDate && isWholeDays ? Date.parse(localDate(now, timezone)) + shift : now + shift,
  );
  return (at.toJSON() ?? "").slice(0, prefersDate && isWholeDays ? 10 : undefined);
}

const numericOffset = (_: string, sign = "+", hours = "0", minutes = ":00"): string =>
  `${sign === "+" ? "+" : "-"}${hours.padStart(2, "0")}${minutes}`;

/** The nearest date that fits `day`. Today counts unless `time` is on the wrong side of now. */
function dateOf(day: string | undefined, time: string, context: TimeContext): string {
  if (day !== undefined && isAbsoluteTime(day)) return day;
  const clock = localTime(context.now, context.timezone);
  const dateIn = (days: number): string =>
    new Date(Date.parse(clock.slice(0, 10)) + days * DAY_MILLIS).toISOString().slice(0, 10);
  if (day !== undefined && RELATIVE_DAYS.includes(day))
    return dateIn(RELATIVE_DAYS.indexOf(day) - 1);
  const direction = context.isFuture ? 1 : -1;
  const skipsToday = time !== "" && time > clock.slice(11, 19) !== (direction === 1);
  for (let days = Number(skipsToday); days <= SEARCHED_DAYS_MAX; days++) {
    const date = dateIn(days * direction);
    const weekday = WEEKDAYS[new Date(date).getUTCDay()] ?? "";
    if (day === undefined || [date.slice(5), weekday, weekday.slice(0, 3)].includes(day))
      return date;
  }
  return "";
}
