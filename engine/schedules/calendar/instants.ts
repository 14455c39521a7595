import { lastCronTimes, nextCronTime } from "../../calendar/cron-times.ts";
import { reachedAt } from "../../calendar/wall-clock.ts";
import { localDate } from "../../lib/time/local-time.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { Timing, When } from "../model/schedule.ts";
import type { Triggers } from "../model/triggers.ts";

export type Calendar = Timing & Pick<Triggers, "except">;

const DAY_MILLIS = 86_400_000;

/** The first instant after `after`; null if there are no more. */
export function nextInstant(calendar: Calendar, after: UnixMillis): UnixMillis | null {
  let at = nextRegular(calendar, after);
  while (at !== null && isExcepted(calendar, at)) {
    const end = pastExcepted(calendar, at, 1);
    at = end === null ? null : nextRegular(calendar, Math.max(at, end - 1) as UnixMillis);
  }
  return at;
}

/** Up to `count` of the last instants up to and including `until`, newest first. */
export function lastInstants(
  calendar: Calendar,
  until: UnixMillis,
  count: number,
): readonly UnixMillis[] {
  const instants = lastRegular(calendar, until, count);
  const excepted = instants.find((at) => isExcepted(calendar, at));
  if (excepted === undefined) return instants;
  const later = instants.filter((at) => at > excepted);
  const start = pastExcepted(calendar, excepted, -1);
  if (start === null) return later;
  const dayBefore = (Math.min(excepted, start) - 1) as UnixMillis;
  return [...later, ...lastInstants(calendar, dayBefore, count - later.length)];
}

export const isExcepted = ({ except, timezone }: Calendar, at: UnixMillis): boolean =>
  except?.includes(localDate(at, timezone)) === true;

/** The first `count` instants after `after`. */
export function nextInstants(
  timing: Calendar,
  after: UnixMillis,
  count: number,
): readonly UnixMillis[] {
  const instants: UnixMillis[] = [];
  for (let at = nextInstant(timing, after); at !== null; at = nextInstant(timing, at)) {
    if (instants.push(at) >= count) break;
  }
  return instants;
}

/** The instant that is closest to `at`, which is `at` unless other rules have produced it. */
export function nearestInstant(timing: Timing, at: UnixMillis): UnixMillis {
  const next = nextRegular(timing, (at - 1) as UnixMillis) ?? at;
  const [last = next] = next === at ? [] : lastRegular(timing, at, 1);
  return at - last < next - at ? last : next;
}

/** An interval counts from the creation of its schedule, so its origin moves back by whole steps. */
export function extendedTo({ when, timezone, startsAt }: Timing, before: UnixMillis): Timing {
  if (when.kind !== "every" || startsAt <= before) return { when, timezone, startsAt };
  const steps = Math.ceil((startsAt - before) / when.everyMillis);
  return { when, timezone, startsAt: (startsAt - steps * when.everyMillis) as UnixMillis };
}

/** Each step through a cron expression is slow, so the count stops here. */
const COUNTED_MAX = 200;

/** The number of instants from the instant `first` up to, but not including, `until`. */
export function countInstants(timing: Calendar, first: UnixMillis, until: UnixMillis): number {
  const { when } = timing;
  if (when.kind === "every" && timing.except === undefined) {
    return Math.max(0, Math.ceil((until - first) / when.everyMillis));
  }
  let count = 0;
  let at: UnixMillis | null = first;
  for (; at !== null && at < until && count < COUNTED_MAX; count++) at = nextInstant(timing, at);
  return count;
}

function nextRegular({ when, timezone, startsAt }: Timing, after: UnixMillis): UnixMillis | null {
  switch (when.kind) {
    case "cron":
      return nextCronTime(when.cron, timezone, after);
    case "every": {
      const passed = Math.max(0, Math.floor((after - startsAt) / when.everyMillis));
      return (startsAt + (passed + 1) * when.everyMillis) as UnixMillis;
    }
    case "at":
      return when.at > after ? when.at : null;
    case "none":
      return null;
    default:
      return when satisfies never;
  }
}

function lastRegular(
  { when, timezone, startsAt }: Timing,
  until: UnixMillis,
  count: number,
): readonly UnixMillis[] {
  switch (when.kind) {
    case "cron":
      return lastCronTimes({ cron: when.cron, timezone }, until, count);
    case "every": {
      const passed = Math.max(0, Math.floor((until - startsAt) / when.everyMillis));
      return Array.from(
        { length: Math.min(count, passed) },
        (_, i) => (startsAt + (passed - i) * when.everyMillis) as UnixMillis,
      );
    }
    case "at":
      return when.at <= until ? [when.at] : [];
    case "none":
      return [];
    default:
      return when satisfies never;
  }
}

/**
 * The time from which a search continues after the excepted instant `at`, or null if no date
 * follows in that direction. It steps through dates without the zone, because conversions are slow.
 */
function pastExcepted(
  { when, timezone, except }: Calendar,
  at: UnixMillis,
  direction: 1 | -1,
): UnixMillis | null {
  if (when.kind === "every" && when.everyMillis >= DAY_MILLIS) return at;
  const excepted = new Set(except?.map(Date.parse));
  let day: number | null = Date.parse(localDate(at, timezone));
  while (day !== null && excepted.has(day)) day = adjacentDay(when, day, direction);
  if (day === null) return null;
  return reachedAt(direction > 0 ? day : day + DAY_MILLIS, timezone);
}

/** The next or previous date that can have instants. Dates are their midnight in UTC. */
function adjacentDay(when: When, day: number, direction: 1 | -1): number | null {
  if (when.kind !== "cron") return day + direction * DAY_MILLIS;
  const [at = null] =
    direction > 0
      ? [nextCronTime(when.cron, "UTC", day + DAY_MILLIS - 1)]
      : lastCronTimes({ cron: when.cron, timezone: "UTC" }, day - 1, 1);
  return at === null ? null : Math.floor(at / DAY_MILLIS) * DAY_MILLIS;
}
