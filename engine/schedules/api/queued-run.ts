import type { ClusterView } from "../../state/cluster-state.ts";
import { isAway } from "../state/absence.ts";
import type { Schedule } from "../state/schedule.ts";

const AWAITED_RESUME = "the schedule to be resumed";

/** The record of a queued run names the job ahead of it, which may have finished during a pause. */
export const awaitsResume = (view: ClusterView, schedule: Schedule, at: number): boolean =>
  schedule.paused &&
  schedule.waiting.some((one) => one === at) &&
  view.scheduledJobs(schedule).unfinished.size === 0;

/** What a queued run waits for now, if that is not the run ahead of it. */
export function queuedFor(view: ClusterView, schedule: Schedule, at: number): string | undefined {
  if (awaitsResume(view, schedule, at)) return AWAITED_RESUME;
  const isQueued = schedule.waiting.some((one) => one === at);
  return isQueued && isAway(schedule) ? schedule.absence?.awaited : undefined;
}
