import type { NextRun } from "../../../proto/gen/nl/v1/schedules.ts";
import { TopList } from "../../api/history/top-list.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { undecidedInstant } from "../calendar/planned-time.ts";
import { SCHEDULE } from "../state/schedule.ts";

/** The schedules that start next, soonest first. A time that has passed is late instead. */
export function nextRuns(view: ClusterView, now: number, limit: number): NextRun[] {
  const soonest = new TopList<NextRun>(limit);
  for (const schedule of view.records(SCHEDULE).values()) {
    const at = schedule.paused ? null : undecidedInstant(schedule);
    if (at !== null && at > now) soonest.add({ schedule: schedule.id, at }, -at);
  }
  return soonest.items();
}
