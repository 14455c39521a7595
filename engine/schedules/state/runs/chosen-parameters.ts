import type { JobSpec } from "../../../model/job-spec.ts";
import { flowParameters } from "../../../model/jobs/run-parameters.ts";
import type { Applying } from "../../../state/applying.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import { TRIAL_RUN_INDEX } from "../../../state/jobs/schedule-link.ts";
import { putRun } from "./put-run.ts";
import { runForJob } from "./read-runs.ts";
import type { ScheduledRun } from "./scheduled-run.ts";

type Steps = readonly { readonly spec: JobSpec }[];

/** Records which values of a run are not defaults. After an edit, its jobs no longer show that. */
export function recordChosenParameters(
  applying: Applying,
  run: ScheduledRun | undefined,
  steps: { readonly own: Steps; readonly defined: Steps },
): void {
  if (run === undefined) return;
  const valuesOf = (some: Steps) => flowParameters(some.map(({ spec }) => spec));
  const [own, defaults] = [valuesOf(steps.own), valuesOf(steps.defined)];
  const chosenParameters = Object.keys(own).filter((name) => own[name] !== defaults[name]);
  putRun(applying, { ...run, chosenParameters });
}

/** Whether a user chose this value for the job's run. True if that is not on record. */
export function isChosenParameter(view: ClusterView, job: Job, name: string): boolean {
  if (job.scheduled === null || job.scheduled.createdIndex === TRIAL_RUN_INDEX) return true;
  const run = runForJob(view, job);
  if (run === undefined || run.runId !== job.scheduled.runId) return job.hasOwnValues === true;
  if (run.hasOwnValues) return run.chosenParameters?.includes(name) ?? true;
  // The upgrade built this record from jobs that may be older than `hasOwnValues`.
  return run.version === "" && (run.cause === "manual" || run.cause === "");
}
