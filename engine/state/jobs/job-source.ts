import type { Job } from "../cluster-state.ts";
import type { ScheduleKey } from "./schedule-link.ts";
import { TRIAL_RUN_INDEX } from "./schedule-link.ts";

/** The schedule that a job ran for, which may have been removed. Null for all other jobs. */
export type JobSource = Required<ScheduleKey> | null;

export function sourceOf({ scheduled }: Job): JobSource {
  if (scheduled === null || scheduled.createdIndex === TRIAL_RUN_INDEX) return null;
  return { id: scheduled.schedule, createdIndex: scheduled.createdIndex };
}

/** A key for maps. */
export const sourceName = (source: JobSource): string =>
  source === null ? "" : `${source.createdIndex} ${source.id}`;
