import type { Period } from "../../calendar/periods.ts";
import { reachedAt } from "../../calendar/wall-clock.ts";
import { localDate } from "../../lib/time/local-time.ts";
import type { UnixMillis } from "../../model/ids.ts";
import {
  type Calendar,
  extendedTo,
  isExcepted,
  lastInstants,
  nextInstant,
  nextInstants,
} from "./instants.ts";

/** Relates the times of a schedule before and after an edit, by the dates that its jobs see. */

const HOUR_MILLIS = 3_600_000;
const DAY_MILLIS = 24 * HOUR_MILLIS;

const UNITS = ["month", "week", "day", "hour"] as const;
export type Unit = (typeof UNITS)[number];

/** A scheduled time, and the zone that gives its date. */
type Dated = { readonly at: UnixMillis; readonly timezone: string };

/** What a run stands for: the largest unit in which it is the only one. */
export function unitOf(calendar: Calendar, at: UnixMillis): Unit | undefined {
  const { timezone } = calendar;
  const regular = { ...calendar, except: undefined };
  return UNITS.find((unit) => firstTimes(regular, periodOf({ at, timezone }, unit)).length === 1);
}

/** The month, week, day or hour of a run, as the same dates in the zone `zone`. */
export function periodOf({ at, timezone }: Dated, unit: Unit, zone = timezone): Period {
  const hour = at - (at % HOUR_MILLIS);
  if (unit === "hour") return { from: hour, to: hour + HOUR_MILLIS - 1 } as Period;
  const [first = 0, last = first] = daysOf(new Date(localDate(at, timezone)), unit);
  return { from: reachedAt(first, zone), to: reachedAt(last + DAY_MILLIS, zone) - 1 } as Period;
}

/** The latest time up to `until` that a backfill can run, also from before the times were set. */
export function latestTime(calendar: Calendar, until: UnixMillis): UnixMillis | undefined {
  const { when } = calendar;
  const before = (until - (when.kind === "every" ? when.everyMillis : 0)) as UnixMillis;
  return lastInstants({ ...calendar, ...extendedTo(calendar, before) }, until, 1)[0];
}

/** The calendar's part of `substitutesFor` and of alerts, which the state machine cannot compute. */
export const PRESENT_TIMES = {
  next: (calendar: Calendar, at: number): number =>
    nextInstant(calendar, at as UnixMillis) ?? Infinity,
  previous: (calendar: Calendar, at: number): number =>
    latestTime(calendar, (at - 1) as UnixMillis) ?? -Infinity,
  onDate: (calendar: Calendar, run: Dated): readonly UnixMillis[] =>
    firstTimes(calendar, periodOf(run, "day", calendar.timezone)),
  latest(calendar: Calendar, until: UnixMillis): UnixMillis | undefined {
    const at = latestTime({ ...calendar, except: undefined }, until);
    return at === undefined || isExcepted(calendar, at) ? undefined : at;
  },
};

/** Up to two, which distinguishes none, one and several. */
function firstTimes(calendar: Calendar, { from, to }: Period): readonly UnixMillis[] {
  const before = (from - 1) as UnixMillis;
  const extended = { ...calendar, ...extendedTo(calendar, before) };
  return nextInstants(extended, before, 2).filter((at) => at <= to);
}

/** The first and the last day. Days are their midnight in UTC, and a week starts on Monday. */
function daysOf(day: Date, unit: Exclude<Unit, "hour">): readonly number[] {
  if (unit === "day") return [day.getTime()];
  const [year, month] = [day.getUTCFullYear(), day.getUTCMonth()];
  if (unit === "month") return [Date.UTC(year, month, 1), Date.UTC(year, month + 1, 0)];
  const monday = day.getTime() - ((day.getUTCDay() + 6) % 7) * DAY_MILLIS;
  return [monday, monday + 6 * DAY_MILLIS];
}
