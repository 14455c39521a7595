import { KEEP_LEVEL } from "../../model/feature-level.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { hasEmptyRuns, lastSuccess, runAt } from "../../state/runs/read-runs.ts";
import { SCHEDULED_RUN } from "../../state/runs/scheduled-run.ts";
import type { JobSource } from "../../state/schedules/job-source.ts";
import { SCHEDULE, type Schedule } from "../../state/schedules/schedule.ts";

const LAST_RUNS = 3;

/** The schedule whose rules of retention apply to these jobs, if any. */
export function keepingSchedule(view: ClusterView, source: JobSource): Schedule | undefined {
  if (source === null || view.featureLevel < KEEP_LEVEL) return undefined;
  const schedule = view.records(SCHEDULE).get(source.id);
  return schedule?.createdIndex === source.createdIndex ? schedule : undefined;
}

export const hasKeep = ({ keepRuns, keepMillis }: Schedule): boolean =>
  (keepRuns ?? keepMillis) !== undefined;

/** Tests for the jobs of the last three runs, or fewer if `keep` says so, and of the last success. */
export function lastRunsTest(view: ClusterView, source: JobSource): (job: Job) => boolean {
  const schedule = keepingSchedule(view, source);
  if (schedule === undefined) return () => false;
  const count = Math.min(schedule.keepRuns ?? LAST_RUNS, LAST_RUNS);
  const startFor = startOfLastRuns(view, schedule, count);
  const successes = [lastSuccess(view, schedule)?.at, lastSuccessWithOwnValues(view, schedule)];
  const isEmpty = emptyTest(view, schedule);
  return ({ scheduled }) =>
    scheduled !== null &&
    !isEmpty(scheduled.at) &&
    (scheduled.at >= startFor(scheduled.at) || successes.includes(scheduled.at));
}

/**
 * For the time of a run, the earliest of the last `count` finished runs of its kind that have jobs.
 * Runs with their own parameter values are a kind of their own, so that they displace no others.
 * Empty runs count for neither kind.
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
  const unfinished = unfinishedTimes(view, schedule);
  const startAmong = (all: typeof times, counts: (at: UnixMillis) => boolean): UnixMillis => {
    let [start, left] = [Infinity as UnixMillis, count];
    for (let at = all.before(start); at !== undefined && left > 0; at = all.before(at)) {
      if (!counts(at)) continue;
      start = at;
      if (!unfinished.has(at)) left -= 1;
    }
    return start;
  };
  const regular = startAmong(
    hasEmptyRuns(view, schedule) ? notEmpty : times,
    (at) => byTime.has(at) && !isOwn(at),
  );
  const own = startAmong(withOwnValues, (at) => byTime.has(at) && !isEmpty(at));
  return (at) => (isOwn(at) ? own : regular);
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
