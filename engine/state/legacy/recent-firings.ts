import type { UnixMillis } from "../../model/ids.ts";
import { newestWithin } from "../../model/limits.ts";
import type { Firing, Schedule } from "../schedules/schedule.ts";

/** A firing that waited and then started has one entry in the history. */
export const withFiring = (schedule: Schedule, firing: Firing): Schedule => ({
  ...schedule,
  history: newestWithin("recentFirings", [
    ...schedule.history.filter(({ instant }) => instant !== firing.instant),
    firing,
  ]),
});

/** Marks a recent firing as one with its own parameter values. The mark outlives its jobs. */
export function withOwnValues(schedule: Schedule, instant: UnixMillis): Schedule {
  const isRecent = (at: UnixMillis): boolean => schedule.history.some((one) => one.instant === at);
  return {
    ...schedule,
    withOwnValues: [...(schedule.withOwnValues ?? []), instant].filter(isRecent),
  };
}
