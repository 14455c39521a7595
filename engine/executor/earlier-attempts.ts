import { HOST_LABEL } from "../model/constraints.ts";
import { wasDeclined } from "../model/run-facts.ts";
import type { AttemptPeriod } from "../platform/task-host.ts";
import type { Attempt, ClusterView, Job } from "../state/cluster-state.ts";
import { memberOf } from "../state/lineage/find-lineage.ts";
import { tasksOf } from "../state/runs/run-attempts.ts";

/** The files of attempts before these are named as older. */
const PERIODS_MAX = 256;
/** A task runs before its host notes the start, and the clock of a file system lags by a tick. */
const [LEAD_MILLIS_MIN, LEAD_MILLIS_MAX] = [20, 5_000];

/** When the job, and the unsuccessful jobs that it repeats, have run so far. Newest first. */
export const earlierAttempts = (view: ClusterView, job: Job): readonly AttemptPeriod[] =>
  unsuccessfulJobs(view, job)
    .flatMap((one) =>
      view
        .attemptsOf(one.id)
        .toReversed()
        .flatMap((attempt) => ownPeriods(view, attempt, one)),
    )
    .take(PERIODS_MAX)
    .toArray();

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

/** Without the times of parallel elements, which collect every file that is written meanwhile. */
function ownPeriods(view: ClusterView, attempt: Attempt, job: Job): readonly AttemptPeriod[] {
  const [whole] = periodOf(attempt, job, attempt.finishedAt);
  if (whole === undefined) return [];
  const shared = parallelAttempts(view, attempt, job)
    .flatMap((other) => periodOf(other, job, other.finishedAt ?? whole.to))
    .sort((a, b) => b.to - a.to);
  const gaps: AttemptPeriod[] = [];
  let { to } = whole;
  for (const other of shared) {
    gaps.push({ from: other.to + 1, to });
    to = Math.min(to, other.from - 1);
  }
  return [...gaps, { from: whole.from, to }].filter((gap) => gap.from <= gap.to);
}

/** Those of other elements on the same host that overlap this one, and have not failed. */
function parallelAttempts(view: ClusterView, own: Attempt, { links }: Job): readonly Attempt[] {
  const array = links?.array ? view.jobs.get(links.array) : undefined;
  const hostOf = ({ nodeId }: Attempt) => view.nodes.get(nodeId)?.labels[HOST_LABEL] ?? nodeId;
  return (array ? tasksOf(view, array) : [])
    .filter(({ id, state }) => id !== own.jobId && (state === "running" || state === "completed"))
    .flatMap(({ id }) => view.attemptsOf(id).at(-1) ?? [])
    .filter(({ startedAt }) => (startedAt ?? Infinity) < (own.finishedAt ?? 0))
    .filter(({ finishedAt }) => (finishedAt ?? Infinity) > (own.startedAt ?? own.assignedAt))
    .filter((other) => hostOf(other) === hostOf(own));
}

function periodOf(attempt: Attempt, { links }: Job, to: number | null): readonly AttemptPeriod[] {
  const { assignedAt, startedAt } = attempt;
  if (to === null || wasDeclined(attempt)) return [];
  if (startedAt === null) return attempt.state === "lost" ? [{ from: assignedAt, to }] : [];
  // An element that was assigned ahead has waited for another one, which has the same patterns.
  const followsElement = attempt.ahead !== "" && Boolean(links?.array);
  const leadMillis = followsElement ? 0 : Math.min(startedAt - assignedAt, LEAD_MILLIS_MAX);
  return [{ from: startedAt - Math.max(leadMillis, LEAD_MILLIS_MIN), to }];
}
