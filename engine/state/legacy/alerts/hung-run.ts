import { SUCCESS_LEVEL } from "../../../model/feature-level.ts";
import { lastStartOf, scheduleJobs } from "../../alerts/schedule-jobs.ts";
import type { Applying } from "../../applying.ts";
import { activeMillis } from "../../cluster/pause.ts";
import { specOf } from "../../jobs/spec-of.ts";
import type { Schedule } from "../../schedules/schedule.ts";

const HUNG_MILLIS = 24 * 3_600_000;

/**
 * Describes the job that keeps a due run from starting, or returns null. A `here` job has no timeout
 * by default, so one that hangs stops its schedule. The owner's own alert rules replace this one.
 */
export function hungRun({ state, at }: Applying, schedule: Schedule): string | null {
  const { overlap, runningForMillis, noSuccessForMillis } = schedule;
  if (state.featureLevel < SUCCESS_LEVEL || overlap === "allow" || overlap === "replace")
    return null;
  if (runningForMillis > 0 || noSuccessForMillis > 0) return null;
  const [jobId] = scheduleJobs(state, schedule)
    .filter((job) => job.state === "running" && specOf(job.spec).here)
    .filter((job) => activeMillis(state, lastStartOf(state, job) ?? at, at) >= HUNG_MILLIS)
    .map(({ id }) => id)
    .sort();
  if (jobId === undefined) return null;
  return `job ${jobId} has been running for over a day, and no later run can start; cancel it, or choose another period with alert.running_for`;
}
