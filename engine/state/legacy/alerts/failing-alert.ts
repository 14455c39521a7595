import type { Alert } from "../../../model/schedule.ts";
import { healthOf, SCHEDULE_HEALTH } from "../../alerts/schedule-health.ts";
import type { Applying } from "../../applying.ts";
import type { Job } from "../../cluster-state.ts";
import { isSkipped } from "../../flows/skip-step.ts";
import { specOf } from "../../jobs/spec-of.ts";
import { isOfEmptyRun } from "../../runs/read-runs.ts";
import type { Schedule } from "../../schedules/schedule.ts";
import { changeAlert } from "./change-alert.ts";

/**
 * Begins the alert `failing` if the job fails its run, and enough runs have failed before it.
 * Returns whether the alert's rule replaces the job's notifications.
 */
export function noteFailure(applying: Applying, schedule: Schedule, job: Job): boolean {
  // After a takeover, the alert would go to the receivers of another user.
  const isWatched =
    schedule.alertFailing && !schedule.paused && job.principal === schedule.principal;
  if (!isWatched || !failsRun(job)) return false;
  if (activeAlert(applying, schedule) !== undefined) return true;
  const { failingRuns = 1 } = schedule;
  if (failingRuns > 1 && countFailure(applying, schedule, job) < failingRuns) return true;
  const series = failingRuns > 1 ? `${failingRuns} runs in a row did not succeed; ` : "";
  changeAlert(applying, schedule, {
    kind: "failing",
    since: applying.at,
    detail: `${series}job ${job.id} ${job.state}; further failures are not reported until a run succeeds`,
    schedule: schedule.id,
    state: "firing",
    cause: job,
  });
  return true;
}

/** Call with the last job of a run that has completed. */
export function noteRecovery(applying: Applying, schedule: Schedule, job: Job): void {
  const health = healthOf(applying.state, schedule.id, applying.at);
  if (health.failedRuns) applying.put(SCHEDULE_HEALTH, { ...health, failedRuns: undefined });
  const alert = activeAlert(applying, schedule);
  if (alert === undefined) return;
  changeAlert(applying, schedule, {
    ...alert,
    detail: isOfEmptyRun(applying.state, job)
      ? "a run completed with nothing to do"
      : "a run succeeded",
    schedule: schedule.id,
    state: "resolved",
    cause: job,
  });
}

/** Returns how many runs in a row have failed. The steps and reruns of one run count once. */
function countFailure(applying: Applying, { id, failingRuns = 1 }: Schedule, job: Job): number {
  const health = healthOf(applying.state, id, applying.at);
  const times = new Set(health.failedRuns).add(job.scheduled?.at ?? applying.at);
  applying.put(SCHEDULE_HEALTH, { ...health, failedRuns: [...times].slice(-failingRuns) });
  return times.size;
}

const failsRun = (job: Job): boolean =>
  job.state === "failed"
    ? !specOf(job.spec).allowFailure
    : job.state === "cancelled" && !isSkipped(job);

const activeAlert = ({ state, at }: Applying, { id }: Schedule): Alert | undefined =>
  healthOf(state, id, at).alerts.find(({ kind }) => kind === "failing");
