import { err, ok, type Result } from "../lib/result.ts";

const DAY_MILLIS = 86_400_000;
const UNIT_MILLIS: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: DAY_MILLIS,
  w: 7 * DAY_MILLIS,
  // The longest month and year, so that nothing is kept for less time than was requested.
  mo: 31 * DAY_MILLIS,
  y: 366 * DAY_MILLIS,
};

const PART = /(\d+(?:\.\d+)?)([a-z]+)/g;
const LENGTH_MAX = 40;

/** The texts that `parseDuration` and `parsePeriod` accept, also for schemas. */
export const DURATION_TEXT = /^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$|^0+$/;
export const PERIOD_TEXT = /^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d|w|mo|y))+$|^0+$/;

/**
 * Parses `90s`, `1h30m`, `500ms`, `2d`, or 0. Any other number needs a unit, because some tools
 * mean seconds, and others minutes or milliseconds. The error is one sentence.
 */
export const parseDuration = (value: unknown): Result<number, string> =>
  parse(value, DURATION_TEXT);

/** The same for how long something is kept, which can also be `2w`, `6mo` or `1y`. */
export const parsePeriod = (value: unknown): Result<number, string> => parse(value, PERIOD_TEXT);

function parse(value: unknown, syntax: RegExp): Result<number, string> {
  const text = typeof value === "string" || typeof value === "number" ? String(value).trim() : "";
  if (text.length > LENGTH_MAX || !syntax.test(text)) {
    const isNumber = /^\d+(?:\.\d+)?$/.test(text);
    return err(
      isNumber ? "needs a unit: ms, s, m, h or d" : "must be a duration such as 90s, 5m or 1h30m",
    );
  }
  let millis = 0;
  for (const [, amount, unit] of text.matchAll(PART)) {
    millis += Number(amount) * (UNIT_MILLIS[unit ?? ""] ?? 0);
  }
  return whole(millis);
}

function whole(millis: number): Result<number, string> {
  const rounded = Math.round(millis);
  return Number.isSafeInteger(rounded) && rounded >= 0
    ? ok(rounded)
    : err("must be a duration of zero or more");
}

/** The deadline of a drain. A request's 0 means one hour, so a zero duration becomes the shortest one. */
export function parseDeadline(text: string): Result<number | "none", string> {
  if (text === "none") return ok(text);
  const parsed = parseDuration(text);
  return parsed.ok ? ok(Math.max(1, parsed.value)) : parsed;
}
