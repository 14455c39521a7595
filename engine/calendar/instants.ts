import type { UnixMillis } from "../model/ids.ts";
import type { Timing } from "../model/schedule.ts";
import { lastCronTimes, nextCronTime } from "./cron-times.ts";

/** The first instant after `after`; null if there are no more. */
export function nextInstant(
  { when, timezone, startsAt }: Timing,
  after: UnixMillis,
): UnixMillis | null {
  switch (when.kind) {
    case "cron":
      return nextCronTime(when.cron, timezone, after);
    case "every": {
      const passed = Math.max(0, Math.floor((after - startsAt) / when.everyMillis));
      return (startsAt + (passed + 1) * when.everyMillis) as UnixMillis;
    }
    case "at":
      return when.at > after ? when.at : null;
    default:
      return when satisfies never;
  }
}

/** Up to `count` of the last instants up to and including `until`, newest first. */
export function lastInstants(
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
    default:
      return when satisfies never;
  }
}

/** The first `count` instants after `after`. */
export function nextInstants(
  timing: Timing,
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
export function countInstants(timing: Timing, first: UnixMillis, until: UnixMillis): number {
  const { when } = timing;
  if (when.kind === "every") return Math.max(0, Math.ceil((until - first) / when.everyMillis));
  let count = 0;
  let at: UnixMillis | null = first;
  for (; at !== null && at < until && count < COUNTED_MAX; count++) at = nextInstant(timing, at);
  return count;
}
