import type { JobSpec } from "../../../model/job-spec.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import { SCHEDULE } from "../schedule.ts";
import { receivedValue } from "./carry.ts";
import { neededRunVariables } from "./met-needs.ts";
import { runAt, runForJob } from "./read-runs.ts";
import { scheduledTimeText } from "./recorded-time.ts";
import { historyKey } from "./run-history.ts";

/** Adds the variables with what the run receives from the previous one, and from its needs. */
export function withPreviousRun(view: ClusterView, job: Job, spec: JobSpec): JobSpec {
  const run = runForJob(view, job);
  if (run === undefined) return spec;
  const value = receivedValue(view, job, run);
  const { previousAt: at, timezone } = run;
  const variables = {
    ...(at && {
      NL_PREVIOUS_AT: scheduledTimeText({ at, timezone }, runAt(view, historyKey(run), at)),
    }),
    ...(value && { NL_PREVIOUS_RESULT: value }),
    ...neededRunVariables(view, run),
  };
  return { ...spec, env: { ...spec.env, ...variables } };
}

/** Adds the variables that name the schedule and the time. */
export function withSchedule(view: ClusterView, job: Job, spec: JobSpec): JobSpec {
  const { scheduled } = job;
  if (scheduled === null) return spec;
  const time = scheduledTimeText(scheduled, runForJob(view, job));
  const variables = {
    NL_SCHEDULE: scheduled.schedule,
    NL_SCHEDULED_AT: time,
    NL_SCHEDULED_DATE: time.slice(0, "YYYY-MM-DD".length),
  };
  return { ...spec, env: { ...spec.env, ...variables } };
}

/** Whether the job's schedule lacks an administrator's rights, as those of earlier versions do. */
export function lacksAdminMark(view: ClusterView, job: Job): boolean {
  const { id, principal, links, scheduled } = job;
  const fired = links?.array || id;
  for (const schedule of view.records(SCHEDULE).values()) {
    if (schedule.mayUseAll || schedule.principal !== principal) continue;
    if (scheduled?.schedule === schedule.id) return true;
    if (schedule.running.some((jobId) => jobId === fired)) return true;
  }
  return false;
}
