import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { isElement } from "../../state/flows/job-relations.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { numberIn } from "../../state/jobs/spec-codec.ts";
import { SPEC_FIELD, wireFields } from "../../state/jobs/spec-wire-fields.ts";
import { runForJob } from "../../state/runs/read-runs.ts";
import { SCHEDULE } from "../../state/schedules/schedule.ts";
import { TRIAL_RUN_INDEX } from "../../state/schedules/schedule-link.ts";
import { isCurrentFailure, jobOrigin } from "../reruns/latest-row.ts";
import { standingFailure } from "../schedules/schedule-state.ts";
import { wasLeftOut } from "./job-times.ts";
import { DAY_MILLIS } from "./period.ts";
import { filterInSlices, mapInSlices, type Sliced, scanJobs } from "./slices.ts";
import { jobName } from "./spec-texts.ts";

/** The cost of `workOf`, in records. */
const WORK_RECORDS = 4;

/** A job that failed because of a dependency would only repeat that failure. */
export const isOwnFailure = (view: ClusterView, job: Job): boolean =>
  isCurrentFailure(view, job) &&
  !wasLeftOut(job) &&
  numberIn(job.spec.bytes, SPEC_FIELD.allowFailure) === 0;

/**
 * The failures of the last day that no later run has ended, except those that the state of a
 * schedule shows.
 *
 * A later run is a rerun, or the same work if it was submitted after the failure and has completed
 * or failed. So a nightly script that keeps failing is listed once, but the success of another
 * job of the same batch ends no failure.
 */
export function* unrepairedFailures(view: ClusterView, now: number): Sliced<Job[]> {
  const failures: Job[] = [];
  yield* scanJobs(view, (job) => {
    const isRecent = (job.run?.finishedAt ?? 0) > now - DAY_MILLIS;
    if (isRecent && !isElement(job) && isOwnFailure(view, job)) failures.push(job);
    return true;
  });
  const open = yield* filterInSlices(failures, (job) => !isLeftToSchedule(view, job));
  const submittedAt = yield* latestSubmissions(view, open);
  return yield* filterInSlices(
    open,
    (job) => (submittedAt.get(workOf(view, job)) ?? 0) <= (job.run?.finishedAt ?? 0),
  );
}

/**
 * When the newest job with a result was submitted, for the work of each failure. Reading a job's
 * work is slow, so the scan does that only while some work of the same name has not been found.
 */
function* latestSubmissions(
  view: ClusterView,
  failures: readonly Job[],
): Sliced<ReadonlyMap<string, number>> {
  const wanted = new Map<string, Set<string>>();
  let earliest = Number.POSITIVE_INFINITY;
  yield* mapInSlices(
    failures,
    () => WORK_RECORDS,
    (job) => {
      wanted.getOrInsertComputed(jobName(job), () => new Set()).add(workOf(view, job));
      earliest = Math.min(earliest, job.run?.finishedAt ?? 0);
    },
  );
  const submittedAt = new Map<string, number>();
  yield* scanJobs(view, (job) => {
    const works = wanted.get(jobName(job));
    const hasResult = isJobFinished(job) && job.state !== "cancelled" && !wasLeftOut(job);
    if (works !== undefined && hasResult && !isElement(job)) {
      const work = workOf(view, job);
      if (works.delete(work)) submittedAt.set(work, job.submittedAt);
      if (works.size === 0) wanted.delete(jobName(job));
    }
    return wanted.size > 0 && job.submittedAt > earliest;
  });
  return submittedAt;
}

/**
 * The state of a schedule decides about its runs, and a removed schedule has no problem. Only the
 * failed days of a backfill and runs with other parameter values need rows of their own.
 */
function isLeftToSchedule(view: ClusterView, job: Job): boolean {
  const { scheduled } = job;
  if (scheduled === null || scheduled.createdIndex === TRIAL_RUN_INDEX) return false;
  const schedule = view.records(SCHEDULE).get(scheduled.schedule);
  if (schedule?.createdIndex !== scheduled.createdIndex) return true;
  const run = runForJob(view, job);
  if (run?.hasOwnValues === true) return false;
  return run?.cause !== "backfill" || standingFailure(view, schedule)?.at === scheduled.at;
}

/** What a loop over files or customers varies. A repair may change the other fields. */
const STEP_FIELDS = [
  SPEC_FIELD.name,
  SPEC_FIELD.env,
  SPEC_FIELD.stdin,
  SPEC_FIELD.here,
  SPEC_FIELD.array,
];
const JOB_FIELDS = [...STEP_FIELDS, SPEC_FIELD.command, SPEC_FIELD.files, SPEC_FIELD.volumes];

/**
 * Equal for the runs of the same work. A name is not enough: the success of `convert b.png` does
 * not repair `convert a.png`, even if both jobs are named `convert`. A step gets its parameters as
 * variables, so a change of its command is a correction.
 */
function workOf(view: ClusterView, job: Job): string {
  const { principal, spec } = job;
  const [origin, run] = [jobOrigin(view, job), runForJob(view, job)];
  const values = (origin === undefined ? JOB_FIELDS : STEP_FIELDS).map((field) =>
    wireFields(spec.bytes, field).map((value) => Buffer.from(value).toString("latin1")),
  );
  const day = run?.cause === "backfill" && run.at;
  // Streamed input is not in the spec. Such a job has only one attempt, which has its checksum.
  const streamed = view.attemptsOf(job.id)[0]?.receivedInput;
  return JSON.stringify([principal, origin?.name, day, values, streamed]);
}
