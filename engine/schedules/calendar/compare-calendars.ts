import type { UnixMillis } from "../../model/ids.ts";
import { type Calendar, countInstants, isExcepted, lastInstants, nextInstant } from "./instants.ts";
import { latestTime, periodOf, type Unit, unitOf } from "./moved-times.ts";

type Change = { readonly before: Calendar; readonly after: Calendar; readonly now: UnixMillis };

/** What becomes of the next run. */
type NextRun = {
  readonly at: UnixMillis;
  readonly unit: Unit;
  /** Its new time, if that has passed. */
  readonly passedAt: UnixMillis | undefined;
  /** Its day, week or month has no time any more. */
  readonly isLost: boolean;
};

export type CalendarChange = {
  /** Absent if there is none, or if its hour has other runs. */
  readonly oldNext: NextRun | undefined;
  readonly newNext: UnixMillis | null;
  /** The last run, if `newNext` stands for the same period. */
  readonly repeated: { readonly at: UnixMillis; readonly unit: Unit } | undefined;
  /** The last time, if it was excepted and no longer is. */
  readonly unexcepted: UnixMillis | undefined;
};

/** How the runs around the present differ. Slow, because it evaluates many cron times. */
export function compareCalendars(change: Change): CalendarChange {
  const { before, after, now } = change;
  const newNext = nextInstant(after, now);
  const [last] = lastInstants(after, now, 1);
  return {
    oldNext: nextRun(change),
    newNext,
    repeated: newNext === null ? undefined : repeatedRun(change, newNext),
    unexcepted: last !== undefined && isExcepted(before, last) ? last : undefined,
  };
}

function nextRun(change: Change): NextRun | undefined {
  const { before, after, now } = change;
  const at = nextInstant(before, now);
  const unit = at === null ? undefined : unitOf(before, at);
  if (at === null || unit === undefined) return undefined;
  const { from, to } = periodOf({ at, timezone: before.timezone }, unit, after.timezone);
  const latest = latestTime(after, to) ?? (0 as UnixMillis);
  const isMoved = latest >= from || (unit === "hour" && isMovedWithinDay(change, at));
  const passedAt = isMoved && latest <= now ? latest : undefined;
  return { at, unit, passedAt, isLost: !isMoved && unit !== "hour" };
}

/** Whether the day has as many runs as before, but fewer of them to come. */
function isMovedWithinDay({ before, after, now }: Change, at: UnixMillis): boolean {
  const day = periodOf({ at, timezone: before.timezone }, "day", after.timezone);
  const countAfter = (one: Calendar, start: number): number =>
    countInstants(one, nextInstant(one, start as UnixMillis) ?? day.to, day.to);
  const surplus = (start: number): number => countAfter(after, start) - countAfter(before, start);
  return surplus(now) < 0 && surplus(day.from - 1) === 0;
}

function repeatedRun({ before, after, now }: Change, next: UnixMillis): CalendarChange["repeated"] {
  const [at] = lastInstants(before, now, 1);
  const unit = at && unitOf(before, at);
  if (!at || !unit || unit === "hour") return undefined;
  const { to } = periodOf({ at, timezone: before.timezone }, unit, after.timezone);
  return next <= to && unit === unitOf(after, next) ? { at, unit } : undefined;
}
