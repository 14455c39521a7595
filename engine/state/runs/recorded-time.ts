import { localTime, timeWithOffset } from "../../lib/local-time.ts";
import { runtimeOffset, zoneOffset } from "../../lib/zone-rules.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { ClusterView } from "../cluster-state.ts";
import type { Schedule } from "../schedules/schedule.ts";
import { hasStarted } from "./run-state.ts";
import type { ScheduledRun } from "./scheduled-run.ts";
import { timeOfWall } from "./wall-times.ts";

/** These functions read this node's time zone rules, so apply never calls them. */

const HOUR_MILLIS = 3_600_000;

/** The time under which an instant of the calendar is on record, if other rules have planned it. */
export function recordedTime(view: ClusterView, schedule: Schedule, at: UnixMillis): UnixMillis {
  if (schedule.timezone === "UTC") return at;
  const wallTime = at + zoneOffset(at, schedule.timezone);
  return timeOfWall(view, schedule, { at, wallTime }, wallTimeOf);
}

/** The wall time that a run's jobs are given, or would be. */
export function wallTimeOf(run: ScheduledRun): number {
  const { at, cause, wallTime } = run;
  // Earlier feature levels store no wall time, and plan with the runtime's rules.
  const isLegacy = hasStarted(run) && cause !== "manual" && cause !== "webhook";
  return wallTime ?? at + (isLegacy ? runtimeOffset : zoneOffset)(at, run.timezone || "UTC");
}

/** A planned run has the wall time that it was planned for, whichever node starts its jobs. */
export const scheduledTimeText = (
  { at, timezone }: Pick<ScheduledRun, "at" | "timezone">,
  run: ScheduledRun | undefined,
): string =>
  run?.timezone === timezone ? timeWithOffset(at, wallTimeOf(run) - at) : localTime(at, timezone);

/** A zone that gives a run the date that its jobs saw: a fixed one, if the rules have changed. */
export function zoneOfRun(run: ScheduledRun): string {
  const { at, timezone } = run;
  const offset = wallTimeOf(run) - at;
  const hours = offset / HOUR_MILLIS;
  if (timezone === "" || offset === zoneOffset(at, timezone) || !Number.isInteger(hours))
    return timezone;
  // These names count westwards.
  return `Etc/GMT${hours > 0 ? "-" : "+"}${Math.abs(hours)}`;
}
