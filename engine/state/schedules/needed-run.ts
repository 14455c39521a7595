import { NEEDS_LEVEL } from "../../model/feature-level.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { SCHEDULE_HEALTH } from "../alerts/schedule-health.ts";
import type { ClusterView } from "../cluster-state.ts";
import { type NeededTime, SCHEDULE, type Schedule } from "./schedule.ts";

/**
 * The run that `needs` follows: the latest one at or before `until` that has the default
 * parameters. `time` is the latest that is known already, such as the leader's from the calendar.
 */
export function neededRun(view: ClusterView, time: NeededTime, until: UnixMillis): NeededTime {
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
