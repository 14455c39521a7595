import { localDate } from "../lib/local-time.ts";
import type { UnixMillis } from "../model/ids.ts";
import type { Timing } from "../model/schedule.ts";
import type { Triggers } from "../model/triggers/triggers.ts";
import { lastCronTimes, nextCronTime } from "./cron-times.ts";
import { instantOf } from "./time-zones.ts";

export type Calendar = Timing & Pick<Triggers, "except">;

const DAY_MILLIS = 86_400_000;

/** The first instant after `after`; null if there are no more. */
export function nextInstant(calendar: Calendar, after: UnixMillis): UnixMillis | null {
  let at = nextRegular(calendar, after);
  while (at !== null && isExcepted(calendar, at)) {
    at = nextRegular(calendar, Math.max(at, midnight(calendar, at, 1) - 1) as UnixMillis);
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
  const dayBefore = (Math.min(excepted, midnight(calendar, excepted, 0)) - 1) as UnixMillis;
  return [...later, ...lastInstants(calendar, dayBefore, count - later.length)];
}

export const isExcepted = ({ except, timezone }: Calendar, at: UnixMillis): boolean =>
  except?.includes(localDate(at, timezone)) === true;

/**
 * The next instant of a stored schedule. Its `nextAt` is out of date if it was computed while that
 * instant was being decided, or if the schedule has just inherited its times.
 */
export function undecidedInstant(
  schedule: Calendar & { readonly nextAt: UnixMillis | null; readonly lastAt: UnixMillis },
): UnixMillis | null {
  const { nextAt, lastAt } = schedule;
  return nextAt !== null && nextAt <= lastAt ? nextInstant(schedule, lastAt) : nextAt;
}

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

/** The start of the local day that is `days` after that of `at`. */
function midnight({ timezone }: Timing, at: UnixMillis, days: number): UnixMillis {
  const [date] = new Date(Date.parse(localDate(at, timezone)) + days * DAY_MILLIS)
    .toISOString()
    .split("T");
  return instantOf(`${date} 00:00`, timezone) ?? at;
}
