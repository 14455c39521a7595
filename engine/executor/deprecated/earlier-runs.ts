import type { JobSpec } from "../../model/job-spec.ts";
import type { AttemptPeriod, EarlierWork } from "../../platform/task-host.ts";
import { indexesOf } from "../../state/arrays/element-id.ts";
import type { Attempt, ClusterView, Job } from "../../state/cluster-state.ts";
import { flowById } from "../../state/flows/flow.ts";
import { hasExitedEmpty, isSkipped } from "../../state/flows/skip-step.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { lineageOf } from "../../state/lineage/find-lineage.ts";
import { flowOutcome } from "../../state/lineage/flow-outcome.ts";
import { notEmptyRunsBefore, runsBefore } from "../../state/runs/read-runs.ts";
import { historyKey } from "../../state/runs/run-history.ts";
import { outcomeOf } from "../../state/runs/run-outcome.ts";
import { hasDoneWork, hasLeftOutStep, isSuccess } from "../../state/runs/run-state.ts";
import {
  EARLIER_SUCCESS,
  type HistoryKey,
  type ScheduledRun,
} from "../../state/runs/scheduled-run.ts";
import { earliestWrite, periodOf, withinLimit } from "./earlier-attempts.ts";

/** Runs before these have no leftovers. An empty run is searched only among the last `RECENT_MAX`. */
const [RECENT_MAX, RUNS_MAX] = [1_000, 10_000];

type Work = {
  readonly period: AttemptPeriod;
  readonly isSameTime: boolean;
  /** Otherwise it was part of a successful run with parameters, or had no use for its files. */
  readonly hasFailed: boolean;
  readonly foundNothing: boolean;
};

/**
 * When the job's step has run since its files were last delivered (ADR-0133).
 *
 * A directory that was never empty meanwhile accumulates files, such as dated dumps. There, the files
 * of another time belong to that time's run, so one failed night raises no alert about them.
 */
export function earlierRuns(view: ClusterView, job: Job): EarlierWork {
  if (job.scheduled === null) return { ignoredRuns: earlierFlows(view, job) };
  const { name } = specOf(job.spec);
  const work: Work[] = [];
  for (const run of runsUpTo(view, historyKey(job.scheduled), job.scheduled.at)) {
    const isOwn = run.at === job.scheduled.at;
    const standing = view.records(EARLIER_SUCCESS).get(run.id) ?? run;
    if (hasDelivered(view, standing, name)) break;
    // A run that is under way passes on its own files.
    if (!isOwn && outcomeOf(run) === undefined) continue;
    for (const one of workOf(view, run, job))
      work.push({ ...one, hasFailed: one.hasFailed && !isSuccessfulTrial(standing) });
  }
  const accumulates = !work.some(({ foundNothing }) => foundNothing);
  const counts = (one: Work): boolean => one.hasFailed && (one.isSameTime || !accumulates);
  const periods = (test: (one: Work) => boolean) =>
    withinLimit(work.filter(test).map(({ period }) => period));
  return { failedRuns: periods(counts), ignoredRuns: periods((one) => !counts(one)) };
}

const isSuccessfulTrial = (run: ScheduledRun): boolean =>
  run.hasOwnValues === true && hasDoneWork(run);

/** The step's jobs in the unsuccessful flows that a full rerun repeats. */
function earlierFlows(view: ClusterView, job: Job): readonly AttemptPeriod[] {
  const periods: AttemptPeriod[] = [];
  let run = lineageOf(view, job.links?.array || job.id).first.earlier;
  for (let count = 0; run && count < RECENT_MAX; count++) {
    const flow = flowById(view, run.flow);
    if (flow === undefined || flowOutcome(view, flow).state === "completed") break;
    const earlier = job.links?.array ? view.element(run.id, job.links.index) : run.job;
    if (earlier)
      periods.push(...attemptsOf(view, earlier, job).flatMap((one) => periodOf(one, job)));
    run = lineageOf(view, run.id).first.earlier;
  }
  return withinLimit(periods);
}

function* runsUpTo(view: ClusterView, key: HistoryKey, at: number): Generator<ScheduledRun> {
  let before = at + 1;
  for (const run of runsBefore(view, key, before).take(RECENT_MAX)) {
    before = run.at;
    yield run;
  }
  yield* notEmptyRunsBefore(view, key, before).take(RUNS_MAX);
}

/** A success has not delivered a step's files if it skipped that step, or all that would have received them. */
function hasDelivered(view: ClusterView, run: ScheduledRun, step: string): boolean {
  if (!isSuccess(run) || run.isCursorHeld) return false;
  const jobs = jobsOfStep(view, run, step);
  if (jobs.length > 0 && jobs.every(isSkipped)) return false;
  const flow = hasLeftOutStep(run) ? flowById(view, run.flowId) : undefined;
  if (flow === undefined) return true;
  const position = flow.jobs.findIndex(({ name }) => name === step);
  const receivers = flowOutcome(view, flow).steps.filter(
    ({ after, isFinally }) => !isFinally && after.success?.includes(position),
  );
  return receivers.length === 0 || receivers.some(({ status }) => status === "completed");
}

function workOf(view: ClusterView, run: ScheduledRun, job: Job): readonly Work[] {
  const isSameTime = run.at === job.scheduled?.at;
  const hasFailed = isSameTime || outcomeOf(run) === "failed" || run.isCursorHeld === true;
  const jobs = jobsOfStep(view, run, specOf(job.spec).name);
  if (jobs.length === 0 && !run.isEmpty && run.startedAt !== null && run.finishedAt !== null) {
    // The step's jobs have been deleted, or had another name.
    const from = earliestWrite(run.startedAt, run.submittedAt ?? run.startedAt);
    const period = { from, to: run.finishedAt };
    return [{ period, isSameTime, hasFailed, foundNothing: foundNothingIn(view, run, job) }];
  }
  const tasks = jobs.flatMap((one) => continuedTasks(view, one, job)).reverse();
  return tasks.flatMap((one) =>
    attemptsOf(view, one, job).flatMap((attempt) =>
      periodOf(attempt, one).map((period) => ({
        period,
        isSameTime,
        hasFailed: hasFailed || attempt.exitCode !== 0,
        foundNothing: hadNoMatch(attempt),
      })),
    ),
  );
}

const hadNoMatch = ({ fileReport }: Attempt): boolean =>
  Boolean(fileReport?.patterns.length) && fileReport?.hadMatches === false;

/** Whether a step of any name has found no match for the job's patterns in its directory. */
function foundNothingIn(view: ClusterView, run: ScheduledRun, { spec }: Job): boolean {
  const filesOf = ({ here, artifacts }: JobSpec): string => JSON.stringify([here, artifacts]);
  return jobsAt(view, run)
    .filter((one) => filesOf(specOf(one.spec)) === filesOf(specOf(spec)))
    .some(({ id }) => view.attemptsOf(id).some(hadNoMatch));
}

const jobsAt = (view: ClusterView, run: ScheduledRun): readonly Job[] =>
  [...(view.scheduledJobs(historyKey(run)).byTime.get(run.at) ?? [])].flatMap(
    (id) => view.jobs.get(id) ?? [],
  );

const jobsOfStep = (view: ClusterView, run: ScheduledRun, step: string): readonly Job[] =>
  jobsAt(view, run).filter(({ links, spec }) => !links?.array && specOf(spec).name === step);

/**
 * The tasks of an earlier job whose leftovers are this job's. An element continues the one with its
 * index and item. The last element also gets those of all others, because a list can change.
 */
function continuedTasks(view: ClusterView, earlier: Job, job: Job): readonly Job[] {
  const [before, present] = [specOf(earlier.spec).array, specOf(job.spec).array];
  const [own, last] = present ? [job.links?.index ?? 0, present.count - 1] : [0, 0];
  const heirOf = (index: number): number =>
    index < last && before?.items[index] === present?.items[index] ? index : last;
  if (before === null) return heirOf(0) === own ? [earlier] : [];
  return (own === last ? indexesOf(before) : [own])
    .filter((index) => heirOf(index) === own)
    .flatMap((index) => view.element(earlier.id, index) ?? []);
}

/** Newest first. The job's own attempts are not of another run, and an empty exit has written nothing. */
function attemptsOf(view: ClusterView, earlier: Job, job: Job): readonly Attempt[] {
  if (earlier.id === job.id) return [];
  const attempts = view.attemptsOf(earlier.id).toReversed();
  return hasExitedEmpty(view, earlier.id) ? attempts.slice(1) : attempts;
}
