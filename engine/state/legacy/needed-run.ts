import { NEEDS_LEVEL } from "../../model/feature-level.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { LIMITS } from "../../model/limits.ts";
import { SCHEDULE_HEALTH } from "../alerts/schedule-health.ts";
import type { ClusterView } from "../cluster-state.ts";
import type { RunState } from "../runs/scheduled-run.ts";
import {
  type FiringOutcome,
  type NeededTime,
  SCHEDULE,
  type Schedule,
} from "../schedules/schedule.ts";
import { hasSucceededBefore9, storedRunsAt } from "./stored-runs.ts";
import { UNSTARTED_RUN } from "./unstarted-run.ts";

/**
 * The run that `needs` follows: the latest one at or before `until` that has the default
 * parameters. `time` is the latest that is known already, such as the leader's from the calendar.
 */
export function neededRunBefore9(
  view: ClusterView,
  time: NeededTime,
  until: UnixMillis,
): NeededTime {
  const needed = view.records(SCHEDULE).get(time.schedule);
  if (needed === undefined) return time;
  const recent = needed.history
    .filter(({ outcome }) => outcome === "started")
    .map(({ instant }) => instant)
    .filter((at) => !needed.withOwnValues?.includes(at));
  const health =
    view.featureLevel < NEEDS_LEVEL ? null : view.records(SCHEDULE_HEALTH).get(needed.id);
  let latest = time;
  for (const at of [
    ...recent,
    ...needed.waiting,
    latestStored(view, needed, until),
    health?.succeededFor,
  ]) {
    if (at !== undefined && at <= until && at > (latest.at ?? 0)) {
      latest = { ...time, at, isExcepted: false };
    }
  }
  return latest;
}

/** Whether the stored run of this time has other parameter values than its schedule. */
export const hasOwnValues = (
  view: ClusterView,
  schedule: Pick<Schedule, "id" | "createdIndex">,
  at: UnixMillis,
): boolean =>
  [...(view.scheduledJobs(schedule).byTime.get(at) ?? [])].some(
    (jobId) => view.jobs.get(jobId)?.hasOwnValues,
  );

function latestStored(view: ClusterView, needed: Schedule, until: number): UnixMillis | undefined {
  const { times } = view.scheduledJobs(needed);
  let at = times.before(until + 1);
  while (at !== undefined && hasOwnValues(view, needed, at)) at = times.before(at);
  return at;
}

/** What `needs` took to be the state of a time. */
export function neededStateBefore9(view: ClusterView, needed: Schedule, at: UnixMillis): RunState {
  if (hasSucceededBefore9(view, needed, at)) return "completed";
  const state = storedRunsAt(view, needed, at).at(-1)?.state;
  if (state !== undefined && state !== "expired") return state;
  if (view.records(SCHEDULE_HEALTH).get(needed.id)?.succeededFor === at) return "completed";
  const outcome = state === undefined ? unstartedOutcome(view, needed, at) : null;
  return outcome === null || outcome === "started" ? "unknown" : outcome;
}

/** What became of a time that has no stored jobs. Null if that is no longer known. */
function unstartedOutcome(
  view: ClusterView,
  schedule: Schedule,
  at: UnixMillis,
): FiringOutcome | null {
  const { id, waiting, blocked, history, lastAt, createdIndex } = schedule;
  if (waiting.includes(at) || blocked?.some((run) => run.at === at)) return "waiting";
  const recent = history.find(({ instant }) => instant === at);
  if (recent !== undefined) return recent.outcome;
  const older = view.records(UNSTARTED_RUN).get(`${id} ${at}`);
  if (older?.createdIndex === createdIndex) return older.firing.outcome;
  if (at > lastAt) return "waiting";
  // Of consecutive missed times, only the first is recorded.
  const isCovered =
    history.length < LIMITS.recentFirings || history.slice(0, 1).some((one) => one.instant < at);
  return isCovered ? "missed" : null;
}
