import { localTime, timeWithOffset } from "../../../lib/time/local-time.ts";
import { runtimeOffset, zoneOffset } from "../../../lib/time/zone-rules.ts";
import type { UnixMillis } from "../../../model/ids.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import type { Schedule } from "../schedule.ts";
import { runAt, runForJob } from "./read-runs.ts";
import { hasStarted } from "./run-state.ts";
import type { ScheduledRun } from "./scheduled-run.ts";
import { hasUniqueWallTimes, timeOfWall } from "./wall-times.ts";

/** These functions read this node's time zone rules, so apply never calls them. */

const HOUR_MILLIS = 3_600_000;

/** The time under which an instant of the calendar is on record, if other rules have planned it. */
export function recordedTime(view: ClusterView, schedule: Schedule, at: UnixMillis): UnixMillis {
  if (schedule.timezone === "UTC") return at;
  const wallTime = at + zoneOffset(at, schedule.timezone);
  return timeOfWall(view, schedule, { at, wallTime }, wallTimeOf);
}

/** The wall time of the run at `at`, if this node's rules give that instant another one. */
export function movedWall(
  view: ClusterView,
  schedule: Schedule,
  at: UnixMillis,
): number | undefined {
  const run = hasUniqueWallTimes(schedule) ? runAt(view, schedule, at) : undefined;
  if (run?.timezone !== schedule.timezone) return undefined;
  const wall = wallTimeOf(run);
  return wall === at + zoneOffset(at, run.timezone) ? undefined : wall;
}

/** The wall time that a run's jobs are given, or would be. */
export function wallTimeOf(run: ScheduledRun): number {
  const { at, cause, wallTime } = run;
  // A record from below level 10 has no wall time, and was planned with the runtime's rules.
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

/** Like `zoneOfRun`; undefined unless a schedule has started the job. */
export function zoneOfJob(view: ClusterView, job: Job): string | undefined {
  const timezone = job.scheduled?.timezone;
  const run = timezone === "UTC" ? undefined : runForJob(view, job);
  return run !== undefined && run.timezone === timezone ? zoneOfRun(run) : timezone;
}
