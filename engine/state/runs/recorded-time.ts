import { localTime, timeWithOffset } from "../../lib/local-time.ts";
import { runtimeOffset, zoneOffset } from "../../lib/zone-rules.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { ClusterView } from "../cluster-state.ts";
import type { Schedule } from "../schedules/schedule.ts";
import type { ScheduledRun } from "./scheduled-run.ts";
import { timeOfWall } from "./wall-times.ts";

/** These functions read this node's time zone rules, so apply never calls them. */

/** The time under which an instant of the calendar is on record, if other rules have planned it. */
export function recordedTime(view: ClusterView, schedule: Schedule, at: UnixMillis): UnixMillis {
  if (schedule.timezone === "UTC") return at;
  const wallTime = at + zoneOffset(at, schedule.timezone);
  return timeOfWall(view, schedule, { at, wallTime }, wallTimeOf);
}

/** Earlier feature levels store no wall time, and plan with the runtime's rules. */
export const wallTimeOf = ({ at, timezone, wallTime }: ScheduledRun): number =>
  wallTime ?? at + runtimeOffset(at, timezone || "UTC");

/** A planned run has the wall time that it was planned for, whichever node starts its jobs. */
export function scheduledTimeText(
  { at, timezone }: Pick<ScheduledRun, "at" | "timezone">,
  run: ScheduledRun | undefined,
): string {
  const isPlanned = run?.timezone === timezone && run.cause !== "manual" && run.cause !== "webhook";
  return isPlanned ? timeWithOffset(at, wallTimeOf(run) - at) : localTime(at, timezone);
}
