import type { UnixMillis } from "../model/ids.ts";
import { reachedAt } from "./wall-clock.ts";

/** Both bounds are inclusive. */
export type Period = { readonly from: UnixMillis; readonly to: UnixMillis };

const DAY_MILLIS = 86_400_000;
const DATE_AND_TIME =
  /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(?:(:\d\d)(\.\d+)?)?(Z|[+-]\d\d:\d\d)?)?$/;

/**
 * The day, second or millisecond that a date or time names; null for other text. The zone applies
 * unless the text has an offset. A skipped time is the end of the gap, and a repeated time its
 * first occurrence.
 */
export function periodOfText(text: string, timezone: string): Period | null {
  const [, day, time, seconds = ":00", fraction = "", offset] = DATE_AND_TIME.exec(text) ?? [];
  if (day === undefined) return null;
  const written = `${day}T${time ?? "00:00"}${seconds}`;
  const wall = Date.parse(`${written}${fraction}Z`);
  // An invalid date, such as 30 February, round-trips to a different one. The time can be 24:00.
  if (Number.isNaN(wall) || !new Date(day).toISOString().startsWith(day)) return null;
  const from = offset ? Date.parse(written + fraction + offset) : reachedAt(wall, timezone);
  if (Number.isNaN(from)) return null;
  if (time === undefined) return { from, to: reachedAt(wall + DAY_MILLIS, timezone) - 1 } as Period;
  return { from, to: fraction === "" ? from + 999 : from } as Period;
}

/** The instant of a date with a time, such as `2026-12-24 18:00`; null for other text. */
export const instantOf = (text: string, timezone: string): UnixMillis | null =>
  text.includes(":") ? (periodOfText(text.trim(), timezone)?.from ?? null) : null;
