import { wasDeclined } from "../../model/jobs/run-facts.ts";
import type { AttemptPeriod } from "../../platform/task-host.ts";
import type { Attempt, ClusterView, Job } from "../../state/cluster-state.ts";
import { memberOf } from "../../state/lineage/find-lineage.ts";

/** Attempts before these count as one. */
const PERIODS_MAX = 256;
/** A task runs before its host notes the start, and the clock of a file system lags by a tick. */
const LEAD_MILLIS_MIN = 20;
const LEAD_MILLIS_MAX = 5_000;

/** When the job, and the unsuccessful jobs that it repeats, have run so far. Newest first. */
export const earlierAttempts = (view: ClusterView, job: Job): readonly AttemptPeriod[] =>
  withinLimit(
    unsuccessfulJobs(view, job)
      .flatMap(({ id }) => view.attemptsOf(id).toReversed())
      .flatMap((attempt) => periodOf(attempt, job))
      .toArray(),
  );

/** `periods` are newest first. */
export function withinLimit(periods: readonly AttemptPeriod[]): readonly AttemptPeriod[] {
  if (periods.length <= PERIODS_MAX) return periods;
  const oldest = periods
    .slice(PERIODS_MAX - 1)
    .reduce((a, b) => ({ from: Math.min(a.from, b.from), to: Math.max(a.to, b.to) }));
  return [...periods.slice(0, PERIODS_MAX - 1), oldest];
}

function* unsuccessfulJobs(view: ClusterView, job: Job): Generator<Job> {
  yield job;
  const { links } = job;
  const own = memberOf(view, job.id);
  // A full rerun of a flow starts a lineage of its own.
  const before = own.lineage.runs.filter(({ order }) => order < own.order).toReversed();
  for (const run of [
    ...before,
    ...(own.lineage.first.earlier ? [own.lineage.first.earlier] : []),
  ]) {
    const earlier = links?.array ? view.element(run.id, links.index) : run.job;
    if ((earlier ?? run).state === "completed" && (earlier || !run.isPartial)) return;
    if (earlier !== undefined) yield earlier;
  }
}

export function periodOf(attempt: Attempt, { links }: Job): readonly AttemptPeriod[] {
  const { assignedAt, startedAt, finishedAt: to, fileReport } = attempt;
  if (to === null || wasDeclined(attempt)) return [];
  if (startedAt === null) return attempt.state === "lost" ? [{ from: assignedAt, to }] : [];
  // An element that was assigned ahead has waited for another one, which has the same patterns.
  const followsElement = attempt.ahead !== "" && Boolean(links?.array);
  const from = earliestWrite(startedAt, followsElement ? startedAt : assignedAt);
  const traces = fileReport && { trace: fileReport.trace, movedIn: fileReport.movedIn };
  return [{ from, to, ...traces }];
}

/** The earliest time of a file from work that was requested at `requestedAt`. */
export const earliestWrite = (startedAt: number, requestedAt: number): number =>
  startedAt - Math.max(Math.min(startedAt - requestedAt, LEAD_MILLIS_MAX), LEAD_MILLIS_MIN);
