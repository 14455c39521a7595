import { KEEP_LEVEL } from "../../model/feature-level.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { lastSuccess } from "../../state/runs/read-runs.ts";
import type { JobSource } from "../../state/schedules/job-source.ts";
import { SCHEDULE, type Schedule } from "../../state/schedules/schedule.ts";

const LAST_RUNS = 3;

/** The schedule whose rules of retention apply to these jobs, if any. */
export function keepingSchedule(view: ClusterView, source: JobSource): Schedule | undefined {
  if (source === null || view.featureLevel < KEEP_LEVEL) return undefined;
  const schedule = view.records(SCHEDULE).get(source.id);
  return schedule?.createdIndex === source.createdIndex ? schedule : undefined;
}

/** Tests for the jobs of the last three runs, or fewer if `keep` says so, and of the last success. */
export function lastRunsTest(view: ClusterView, source: JobSource): (job: Job) => boolean {
  const schedule = keepingSchedule(view, source);
  if (schedule === undefined) return () => false;
  const from = startOfLastRuns(view, schedule, Math.min(schedule.keepRuns ?? LAST_RUNS, LAST_RUNS));
  const successAt = lastSuccess(view, schedule)?.at;
  return ({ scheduled }) =>
    scheduled !== null && (scheduled.at >= from || scheduled.at === successAt);
}

/** The earliest of the last `count` finished runs that have jobs. Infinite if no run has any. */
export function startOfLastRuns(view: ClusterView, schedule: Schedule, count: number): UnixMillis {
  const { times, byTime } = view.scheduledJobs(schedule);
  let start = Infinity as UnixMillis;
  if (byTime.size <= count) return times.after(-Infinity) ?? start;
  const unfinished = unfinishedTimes(view, schedule);
  for (let left = count; left > 0; ) {
    const at = times.before(start);
    if (at === undefined) break;
    start = at;
    if (!unfinished.has(at)) left -= 1;
  }
  return start;
}

export function unfinishedTimes(view: ClusterView, source: JobSource): ReadonlySet<UnixMillis> {
  const ids = source === null ? [] : [...view.scheduledJobs(source).unfinished];
  return new Set(ids.flatMap((id) => view.jobs.get(id)?.scheduled?.at ?? []));
}
