import type { JobId, UnixMillis } from "../../model/ids.ts";
import type { Firing, Schedule } from "./schedule.ts";

export const HISTORY_MAX = 20;
/** Limit on tracked jobs of a schedule that allows overlap. The oldest are no longer tracked. */
const RUNNING_MAX = 100;

/** A firing that waited and then started has one entry in the history. */
export const recorded = (schedule: Schedule, firing: Firing): Schedule => ({
  ...schedule,
  history: [...schedule.history.filter(({ instant }) => instant !== firing.instant), firing].slice(
    -HISTORY_MAX,
  ),
});

export function withStartedRun(
  schedule: Schedule,
  instant: UnixMillis,
  jobIds: readonly JobId[],
): Schedule {
  const running = [...schedule.running, ...jobIds].slice(-RUNNING_MAX);
  return recorded({ ...schedule, running }, { instant, outcome: "started", jobIds, detail: "" });
}

/** Marks a recent firing as one with its own parameter values. The mark outlives its jobs. */
export function withOwnValues(schedule: Schedule, instant: UnixMillis): Schedule {
  const isRecent = (at: UnixMillis): boolean => schedule.history.some((one) => one.instant === at);
  return {
    ...schedule,
    withOwnValues: [...(schedule.withOwnValues ?? []), instant].filter(isRecent),
  };
}
