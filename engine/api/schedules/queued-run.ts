import type { ClusterView } from "../../state/cluster-state.ts";
import type { Schedule } from "../../state/schedules/schedule.ts";

export const AWAITED_RESUME = "the schedule to be resumed";

/** The record of a queued run names the job ahead of it, which may have finished during a pause. */
export const awaitsResume = (view: ClusterView, schedule: Schedule, at: number): boolean =>
  schedule.paused &&
  schedule.waiting.some((one) => one === at) &&
  view.scheduledJobs(schedule).unfinished.size === 0;
