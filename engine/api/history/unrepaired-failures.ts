import type { JobId } from "../../model/ids.ts";
import { outlastsLaterRuns, standingFailure } from "../../schedules/api-reports.ts";
import { runForJob, SCHEDULE } from "../../schedules/state-reads.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { type Flow, flowById } from "../../state/flows/flow.ts";
import { isElement } from "../../state/jobs/job-kinds.ts";
import { TRIAL_RUN_INDEX } from "../../state/jobs/schedule-link.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import type { SpecField } from "../../state/jobs/spec-wire-fields.ts";
import { memberOf } from "../../state/lineage/find-lineage.ts";
import { flowOutcome, flowState } from "../../state/lineage/flow-outcome.ts";
import { currentFlow, ownRuns } from "../../state/lineage/latest-runs.ts";
import { isRerun } from "../../state/lineage/run.ts";
import { flowFailure } from "../reruns/failed-run.ts";
import { jobOrigin } from "../reruns/latest-row.ts";
import {
  isOwnFailure,
  lineagesSince,
  mayFailRun,
  wasOwnFailure,
  wasRedone,
} from "./failed-jobs.ts";
import { filterInSlices, mapInSlices, type Sliced, scanJobs } from "./slices.ts";

/** The cost of `workOf`, and that of reading a job's reruns, in records. */
const WORK_RECORDS = 4;

/** A run that has not completed. `flow` is that of its latest attempt, if it has steps. */
type OpenRun = { readonly key: string; readonly flow: Flow | undefined };

/**
 * One job for each failed run that has not been repaired, except those that the state of a
 * schedule shows (ADR-0202).
 *
 * A run is repaired when a rerun completes it, or when the same work is submitted after the failure
 * and completes. A newer failure of that work takes its place, so a nightly script that keeps
 * failing is listed once. The success of another job of the same batch repairs nothing.
 */
export function* unrepairedFailures(view: ClusterView): Sliced<Job[]> {
  const suspects: Job[] = [];
  yield* scanJobs(view, (job) => {
    if (mayFailRun(view, job)) suspects.push(job);
    return true;
  });
  const runs = new Map<string, OpenRun & { readonly jobs: Job[] }>();
  yield* mapInSlices(
    suspects,
    () => WORK_RECORDS,
    (job) => {
      const run = isStored(view, job) && !isLeftToSchedule(view, job) && openRunOf(view, job);
      if (run) runs.getOrInsertComputed(run.key, () => ({ ...run, jobs: [] })).jobs.push(job);
    },
  );
  const causes = yield* mapInSlices(
    runs.values(),
    ({ jobs }) => jobs.length * WORK_RECORDS,
    ({ flow, jobs }) => causeOfRun(view, flow && flowById(view, flow.id), jobs),
  );
  const open = causes.filter((job) => job !== undefined);
  const submittedAt = yield* latestSubmissions(view, open);
  return yield* filterInSlices(
    open,
    (job) => (submittedAt.get(workOf(view, job)) ?? 0) <= (job.run?.finishedAt ?? 0),
  );
}

/** A job can be deleted between two slices. */
const isStored = (view: ClusterView, { id }: Job): boolean => view.jobs.has(id);

/** Undefined if the job's run has completed. A full rerun of a flow stands for the earlier one. */
function openRunOf(view: ClusterView, job: Job): OpenRun | undefined {
  const record = runForJob(view, job);
  if (record !== undefined) {
    const isDone = record.state === "completed" || record.standing === "completed";
    return isDone ? undefined : { key: record.id, flow: flowById(view, record.flowId) };
  }
  const own = memberOf(view, job.id);
  const flows = lineagesSince(view, own).flatMap(({ jobs }) =>
    jobs.slice(-1).flatMap((latest) => currentFlow(view, latest) ?? []),
  );
  if (flows.some((flow) => flowState(view, flow) === "completed")) return undefined;
  const flow = flows.at(-1);
  return { key: flow?.id ?? own.lineage.first.id, flow };
}

/** The job that shows why a run needs attention; undefined if it needs none. */
export function causeOfRun(
  view: ClusterView,
  flow: Flow | undefined,
  newestFirst: readonly Job[],
): Job | undefined {
  const jobs = newestFirst.filter((job) => isStored(view, job));
  const failure = flowFailure(view, flow);
  if (failure !== undefined) return failure.job ?? jobs[0];
  const failed = jobs.filter((job) => wasOwnFailure(view, job));
  return (
    jobs.find((job) => isOwnFailure(view, job)) ??
    failed.find((job) => !wasRedone(view, job)) ??
    (flow === undefined
      ? jobs.find((job) => isLeftBehind(view, job))
      : failed.find(() => lacksSteps(view, flow)))
  );
}

/** The repair of a flow has passed the failed step, but is under way or was cancelled. */
const lacksSteps = (view: ClusterView, flow: Flow): boolean =>
  flowOutcome(view, flow).steps.some(
    ({ status, allowFailure, own }) =>
      status !== "skipped" && !allowFailure && !own.lineage.hasWork,
  );

/** It never ran because of a failure, whose repair has not run it either. */
function isLeftBehind(view: ClusterView, job: Job): boolean {
  if (job.reason !== "dependency" || wasRedone(view, job)) return false;
  return specOf(job.spec).after.some(({ job: id }) => {
    const before = view.jobs.get(id as JobId);
    return before?.state === "failed" && wasRedone(view, before);
  });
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
      wanted.getOrInsertComputed(job.spec.name, () => new Set()).add(workOf(view, job));
      earliest = Math.min(earliest, job.run?.finishedAt ?? 0);
    },
  );
  const submittedAt = new Map<string, number>();
  yield* scanJobs(view, (job) => {
    const works = wanted.get(job.spec.name);
    if (works !== undefined && decidesWork(view, job)) {
      const work = workOf(view, job);
      if (works.delete(work)) submittedAt.set(work, job.submittedAt);
      if (works.size === 0) wanted.delete(job.spec.name);
    }
    return wanted.size > 0 && job.submittedAt > earliest;
  });
  return submittedAt;
}

/** Its whole run has completed, or it is a failure that takes the place of earlier ones. */
function decidesWork(view: ClusterView, job: Job): boolean {
  if (isElement(job)) return false;
  const flow = currentFlow(view, job);
  if (flow?.isStepTrial) return false;
  if (job.state !== "completed") return !isRerun(job) && wasOwnFailure(view, job);
  if (flow !== undefined) return flowState(view, flow) === "completed";
  return !isRerun(job) || ownRuns(view, job).state === "completed";
}

/**
 * The state of a schedule decides about its runs, and a removed schedule has no problem. Only the
 * runs that a later success does not repair, and those with other parameter values, need rows.
 */
function isLeftToSchedule(view: ClusterView, job: Job): boolean {
  const { scheduled } = job;
  if (scheduled === null || scheduled.createdIndex === TRIAL_RUN_INDEX) return false;
  const schedule = view.records(SCHEDULE).get(scheduled.schedule);
  const run = runForJob(view, job);
  if (schedule?.createdIndex !== scheduled.createdIndex || run === undefined) return true;
  if (run.hasOwnValues === true) return false;
  return !outlastsLaterRuns(view, schedule, run) || standingFailure(view, schedule)?.at === run.at;
}

/** What a loop over files or customers varies. A repair may change the other fields. */
const STEP_FIELDS: readonly SpecField[] = [
  "name",
  "env",
  "stdin",
  "here",
  "array",
  "upload",
  "secrets",
  "image",
];
const JOB_FIELDS: readonly SpecField[] = [...STEP_FIELDS, "command", "files", "volumes"];

/**
 * Equal for the runs of the same work. A name is not enough: the success of `convert b.png` does
 * not repair `convert a.png`, even if both jobs are named `convert`. A step gets its parameters as
 * variables, so a change of its command is a correction.
 */
function workOf(view: ClusterView, job: Job): string {
  const { principal, spec } = job;
  const [origin, run] = [jobOrigin(view, job), runForJob(view, job)];
  const values = (origin === undefined ? JOB_FIELDS : STEP_FIELDS).map((field) =>
    spec.valuesOf(field).map((value) => Buffer.from(value).toString("latin1")),
  );
  const day = run?.cause === "backfill" && run.at;
  // Streamed input is not in the spec. Such a job has only one attempt, which has its checksum.
  const streamed = view.attemptsOf(job.id)[0]?.receivedInput;
  return JSON.stringify([principal, origin?.name, day, values, streamed]);
}
