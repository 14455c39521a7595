import type { UnixMillis } from "../../model/ids.ts";
import type { Timing } from "../model/schedule.ts";

/**
 * The instant from which a new interval counts. It is in step with a schedule that is applied
 * together with it: one with the same interval, or else the one with the longest. Otherwise times
 * that look equal would differ by milliseconds, and `needs` would follow the previous run.
 */
export function intervalStart(
  everyMillis: number,
  together: readonly Timing[],
  now: UnixMillis,
): UnixMillis {
  const intervals = together
    .flatMap(({ when, startsAt }) => (when.kind === "every" ? { ...when, startsAt } : []))
    .sort((a, b) => b.everyMillis - a.everyMillis);
  const other = intervals.find((one) => one.everyMillis === everyMillis) ?? intervals[0];
  if (other === undefined) return now;
  // The latest step, so that the schedule has no times from before it was set.
  const lastStep = (from: number, millis: number): UnixMillis =>
    (now - ((now - from) % millis)) as UnixMillis;
  return lastStep(lastStep(other.startsAt, other.everyMillis), everyMillis);
}
