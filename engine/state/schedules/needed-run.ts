import { RUN_RECORDS_LEVEL } from "../../model/feature-level.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { ClusterView } from "../cluster-state.ts";
import { neededRunBefore9, neededStateBefore9 } from "../legacy/needed-run.ts";
import { isPolling, runsWithWork } from "../runs/polling.ts";
import { followedTime, isBeforeRecords, runAt, runsBefore } from "../runs/read-runs.ts";
import { historyOf } from "../runs/run-history.ts";
import { hasStarted, isSuccess } from "../runs/run-state.ts";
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

/**
 * The run that decides in place of a poll that was empty or did not start: the latest with work since
 * the dependent's previous time, or else a success that no run of the dependent has followed.
 */
export function pastEmptyRuns(
  view: ClusterView,
  time: NeededTime,
  { dependent, at }: { readonly dependent: Schedule; readonly at: UnixMillis },
): NeededTime {
  const needed = view.records(SCHEDULE).get(time.schedule);
  if (needed === undefined || time.at === null || !isPolling(view, needed)) return time;
  const state = neededState(view, needed, time.at);
  if (state !== "skipped" && state !== "missed" && !runAt(view, needed, time.at)?.isEmpty)
    return time;
  const ownTimes = () => runsBefore(view, dependent, at).filter(({ cause }) => cause !== "manual");
  const previousAt = ownTimes().next().value?.at ?? dependent.startsAt;
  const followedAt =
    ownTimes().find((run) => hasStarted(run) || run.state === "waiting")?.at ??
    historyOf(view, dependent)?.unknownUntil ??
    0;
  for (const run of runsWithWork(view, needed, time.at)) {
    if (run.at <= followedAt) break;
    if (run.at > previousAt || isSuccess(run)) return { ...time, at: run.at, isExcepted: false };
  }
  return time;
}

/** The state of a scheduled time, also of one without a record of its own. */
export function neededState(view: ClusterView, needed: Schedule, at: UnixMillis): RunState {
  if (view.featureLevel < RUN_RECORDS_LEVEL) return neededStateBefore9(view, needed, at);
  const run = runAt(view, needed, at);
  if (run !== undefined) return run.state;
  if (at > needed.lastAt) return "waiting";
  return isBeforeRecords(view, needed, at) ? "unknown" : "missed";
}
