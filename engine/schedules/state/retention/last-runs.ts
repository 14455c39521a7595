import type { UnixMillis } from "../../../model/ids.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import type { JobSource } from "../../../state/jobs/job-source.ts";
import type { JobsOfSchedule } from "../../../state/store/scheduled-jobs.ts";
import { hasFailed } from "../runs/polling.ts";
import { hasEmptyRuns, lastSuccess, runAt } from "../runs/read-runs.ts";
import { presentSchedule } from "../runs/run-history.ts";
import { EARLIER_SUCCESS, SCHEDULED_RUN } from "../runs/scheduled-run.ts";
import type { Schedule } from "../schedule.ts";
import { newestMembers, successFinder, timesKeptForFiles } from "./newest-members.ts";

/**
 * Which runs of a schedule are its last ones. A run displaces only runs that are worth no more than
 * itself: a failure displaces no success, and an empty run or one with parameters displaces only its own kind.
 *
 * Example: with `keep: 2`, Monday and Tuesday succeed, and the next three days fail. Monday, Tuesday,
 * Thursday and Friday are kept. After successes on Saturday and Sunday, only these two are.
 */

export const LAST_RUNS = 3;

/** The schedule whose rules of retention apply to these jobs, if any. */
export function keepingSchedule(view: ClusterView, source: JobSource): Schedule | undefined {
  if (source === null) return undefined;
  return presentSchedule(view, source);
}

export const hasKeep = ({ keepRuns, keepMillis }: Schedule): boolean =>
  (keepRuns ?? keepMillis) !== undefined;

/**
 * Tests for the jobs of the last three runs, or fewer if `keep` says so, of the last success, and of
 * the newest member of each series.
 */
export function lastRunsTest(
  view: ClusterView,
  schedule: Schedule | undefined,
): (job: Job) => boolean {
  if (schedule === undefined) return () => false;
  const count = Math.min(schedule.keepRuns ?? LAST_RUNS, LAST_RUNS);
  const startFor = startOfLastRuns(view, schedule, count);
  const successes = [lastSuccess(view, schedule)?.at, lastSuccessWithOwnValues(view, schedule)];
  const isIdle = idleTest(view, schedule);
  const isLast = (at: UnixMillis): boolean => at >= startFor(at) || successes.includes(at);
  const isNewestMember = newestMemberTest(view, schedule);
  return (job) =>
    job.scheduled !== null &&
    ((!isIdle(job.scheduled.at) && isLast(job.scheduled.at)) || isNewestMember(job));
}

export const newestMemberTest =
  (view: ClusterView, schedule: Schedule) =>
  ({ scheduled }: Job): boolean =>
    scheduled !== null && newestMembers(view, schedule).has(scheduled.at);

/**
 * For the time of a run, the earliest of the last `count` finished runs of its kind that have jobs.
 * Runs with their own parameter values are a kind of their own, so that they displace no others.
 * So are empty runs with files. Other empty runs count for no kind.
 */
export function startOfLastRuns(
  view: ClusterView,
  schedule: Schedule,
  count: number,
): (at: UnixMillis) => UnixMillis {
  const { times, byTime } = view.scheduledJobs(schedule);
  if (byTime.size <= count) {
    const first = times.after(-Infinity) ?? (Infinity as UnixMillis);
    return () => first;
  }
  const { withOwnValues, notEmpty } = view.index(SCHEDULED_RUN).of(schedule);
  const isEmpty = emptyTest(view, schedule);
  const isOwn = ownValuesTest(view, schedule);
  const startAmong = startFinder(view, schedule, count);
  const regular = startAmong(hasEmptyRuns(view, schedule) ? notEmpty : times, (at) => !isOwn(at));
  const own = startAmong(withOwnValues, (at) => !isEmpty(at));
  const empty = startOfEmptyRuns(view, schedule, count);
  return (at) => (isEmpty(at) ? empty() : isOwn(at) ? own : regular);
}

/** Like `startOfLastRuns`, but only successes displace a success, and each series keeps its members. */
export function startOfKeptRuns(
  view: ClusterView,
  schedule: Schedule,
  count: number,
): (at: UnixMillis) => UnixMillis {
  const startFor = startOfLastRuns(view, schedule, count);
  const before = successFinder(view, schedule);
  const start = startFinder(view, schedule, count)({ before }, () => true);
  let withArtifacts: ReadonlySet<UnixMillis> | undefined;
  return (at) => {
    const first = before(at + 1) === at && start < startFor(at) ? start : startFor(at);
    if (at >= first) return first;
    withArtifacts ??= timesKeptForFiles(view, schedule, count);
    return withArtifacts.has(at) ? at : first;
  };
}

type Times = Pick<JobsOfSchedule["times"], "before">;

/** Finds the earliest of the last `count` finished runs with jobs, among the times that count. */
function startFinder(
  view: ClusterView,
  schedule: Schedule,
  count: number,
): (all: Times, counts: (at: UnixMillis) => boolean) => UnixMillis {
  const { byTime } = view.scheduledJobs(schedule);
  const unfinished = unfinishedTimes(view, schedule);
  return (all, counts) => {
    let [start, left] = [Infinity as UnixMillis, count];
    for (let at = all.before(start); at !== undefined && left > 0; at = all.before(at)) {
      if (!byTime.has(at) || !counts(at)) continue;
      start = at;
      if (!unfinished.has(at)) left -= 1;
    }
    return start;
  };
}

/** Of those with files. It is found on demand, because most schedules have none to end the search. */
function startOfEmptyRuns(view: ClusterView, schedule: Schedule, count: number): () => UnixMillis {
  const { withFiles } = view.scheduledJobs(schedule);
  let start: UnixMillis | undefined;
  return () => {
    start ??= startFinder(view, schedule, count)(withFiles, emptyTest(view, schedule));
    return start;
  };
}

/** Tests for the times of empty runs that have no files for `keep` to retain. */
export function idleTest(view: ClusterView, schedule: Schedule): (at: UnixMillis) => boolean {
  const { keepRuns = LAST_RUNS, keepMillis } = schedule;
  const { withFiles } = view.scheduledJobs(schedule);
  const isEmpty = emptyTest(view, schedule);
  const start = keepMillis === undefined ? startOfEmptyRuns(view, schedule, keepRuns) : () => 0;
  return (at) => isEmpty(at) && (withFiles.before(at + 1) !== at || at < start());
}

/** Whether a run has finished without success, and no earlier run of its time had one. */
export function isUnsuccessfulTime(view: ClusterView, schedule: Schedule, at: UnixMillis): boolean {
  const run = runAt(view, schedule, at);
  if (run === undefined || view.records(EARLIER_SUCCESS).has(run.id)) return false;
  if (run.replaced?.some(({ state }) => state === "completed")) return false;
  return run.isEmpty === true || hasFailed(run);
}

/** Tests for the times whose runs have their own parameter values. */
export function ownValuesTest(view: ClusterView, schedule: Schedule): (at: UnixMillis) => boolean {
  const { withOwnValues } = view.index(SCHEDULED_RUN).of(schedule);
  return (at) => withOwnValues.size > 0 && withOwnValues.before(at + 1) === at;
}

/** Tests for the times whose runs had nothing to do. */
export const emptyTest = (view: ClusterView, schedule: Schedule): ((at: UnixMillis) => boolean) =>
  hasEmptyRuns(view, schedule) ? (at) => runAt(view, schedule, at)?.isEmpty === true : () => false;

export function lastSuccessWithOwnValues(
  view: ClusterView,
  schedule: Schedule,
): UnixMillis | undefined {
  const { withOwnValues, completed } = view.index(SCHEDULED_RUN).of(schedule);
  let at = withOwnValues.before(Infinity);
  while (at !== undefined && completed.before(at + 1) !== at) at = withOwnValues.before(at);
  return at;
}

export function unfinishedTimes(view: ClusterView, source: JobSource): ReadonlySet<UnixMillis> {
  const ids = source === null ? [] : [...view.scheduledJobs(source).unfinished];
  return new Set(ids.flatMap((id) => view.jobs.get(id)?.scheduled?.at ?? []));
}
