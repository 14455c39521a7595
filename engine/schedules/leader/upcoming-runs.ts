import type { UnixMillis } from "../../model/ids.ts";
import type { UpcomingRun } from "../../scheduler/ahead/awaited-nodes.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { SCHEDULE } from "../state/schedule.ts";
import { delayOf } from "./next-firing.ts";

/** Bounds the work of a plan when many schedules share a time. */
const RUNS_MAX = 16;

/**
 * The runs that are due within `windowMillis` of `now`, soonest first. A run that has been due for
 * longer is held up by something else. A schedule with unfinished jobs does not pass the queue.
 */
export function upcomingRuns(
  view: ClusterView,
  now: UnixMillis,
  windowMillis: number,
): readonly UpcomingRun[] {
  const runs: UpcomingRun[] = [];
  for (const schedule of view.records(SCHEDULE).values()) {
    const { paused, nextAt } = schedule;
    if (paused || nextAt === null || nextAt - now >= windowMillis) continue;
    const inMillis = nextAt + delayOf(schedule, nextAt) - now;
    if (Math.abs(inMillis) >= windowMillis) continue;
    if (view.scheduledJobs(schedule).unfinished.size > 0) continue;
    runs.push({ schedule, inMillis: Math.max(0, inMillis) });
  }
  return runs.sort((a, b) => a.inMillis - b.inMillis).slice(0, RUNS_MAX);
}
