import { err, ok, type Result } from "../lib/result.ts";

const UNIT_MILLIS: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};

const PART = /(\d+(?:\.\d+)?)(ms|s|m|h|d)/g;
const WHOLE = /^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$/;
const LENGTH_MAX = 40;

/** The texts that `parseDuration` accepts, for schemas. */
export const DURATION_TEXT = new RegExp(`${WHOLE.source}|^0+$`);

/**
 * Parses `90s`, `1h30m`, `500ms`, `2d`, or 0. Any other number needs a unit, because some tools
 * mean seconds and others milliseconds. The error is one sentence.
 */
export function parseDuration(value: unknown): Result<number, string> {
  if (typeof value !== "string" && typeof value !== "number") {
    return err("must be a duration such as 90s, 5m or 1h30m");
  }
  const text = String(value).trim();
  if (/^0+$/.test(text)) return ok(0);
  if (/^\d+(?:\.\d+)?$/.test(text)) return err(`needs a unit: ${text.slice(0, 12)}s?`);
  if (text.length > LENGTH_MAX || !WHOLE.test(text)) {
    return err("must be a duration such as 90s, 5m or 1h30m");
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
