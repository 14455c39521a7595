import { RUN_RECORDS_LEVEL } from "../../model/feature-level.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { ClusterView } from "../cluster-state.ts";
import { neededRunBefore9, neededStateBefore9 } from "../legacy/needed-run.ts";
import { followedTime, isBeforeRecords, runAt } from "../runs/read-runs.ts";
import type { RunState } from "../runs/scheduled-run.ts";
import { type NeededTime, SCHEDULE, type Schedule } from "./schedule.ts";

/**
 * The run that `needs` follows: the latest one at or before `until` that has the default
 * parameters. `time` is the latest that is known already, such as the leader's from the calendar.
 */
export function neededRun(view: ClusterView, time: NeededTime, until: UnixMillis): NeededTime {
  if (view.featureLevel < RUN_RECORDS_LEVEL) return neededRunBefore9(view, time, until);
  const needed = view.records(SCHEDULE).get(time.schedule);
  const at = needed && followedTime(view, needed, until);
  return at !== undefined && at > (time.at ?? 0) ? { ...time, at, isExcepted: false } : time;
}

/** The state of a scheduled time, also of one without a record of its own. */
export function neededState(view: ClusterView, needed: Schedule, at: UnixMillis): RunState {
  if (view.featureLevel < RUN_RECORDS_LEVEL) return neededStateBefore9(view, needed, at);
  const run = runAt(view, needed, at);
  if (run !== undefined) return run.state;
  if (at > needed.lastAt) return "waiting";
  return isBeforeRecords(view, needed, at) ? "unknown" : "missed";
}
