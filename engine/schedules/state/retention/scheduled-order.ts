import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import type { JobSource } from "../../../state/jobs/job-source.ts";
import type { Evictable } from "../../../state/jobs/retention.ts";
import { hasEmptyRuns, timeBefore } from "../runs/read-runs.ts";
import { emptyTest, hasKeep, keepingSchedule, lastRunsTest, unfinishedTimes } from "./last-runs.ts";

/** The frequency of a schedule is measured over this many runs, because a webhook declares none. */
const MEASURED_RUNS = 10;

/** No schedule loses its last or unfinished runs, or the inputs of unfinished jobs, while another has more. */
export function* scheduledOrder<T>(
  view: ClusterView,
  { groups, jobOf }: Evictable<T>,
): Generator<T> {
  const schedules = byFrequency(
    view,
    groups.filter(({ source }) => source !== null),
  );
  const spared: T[] = [];
  const needed: T[] = [];
  function* unlessNeeded(item: T): Generator<T> {
    if (isNeeded(view, jobOf(item))) needed.push(item);
    else yield item;
  }
  for (const { source, items } of schedules) {
    const isOfLastRuns = lastRunsTest(view, keepingSchedule(view, source));
    const unfinished = unfinishedTimes(view, source);
    for (const item of emptyRunsFirst(view, source, { items: items(), jobOf })) {
      const job = jobOf(item);
      const isSpared = job?.scheduled && (isOfLastRuns(job) || unfinished.has(job.scheduled.at));
      if (isSpared) spared.push(item);
      else yield* unlessNeeded(item);
    }
  }
  for (const item of spared) yield* unlessNeeded(item);
  yield* needed;
}

/** Schedules without `keep` come first, and otherwise the most frequent one. */
function byFrequency<G extends { readonly source: JobSource }>(
  view: ClusterView,
  groups: readonly G[],
): readonly G[] {
  return groups
    .map((group) => {
      const schedule = keepingSchedule(view, group.source);
      const keeps = schedule !== undefined && hasKeep(schedule);
      return { group, keeps, millis: intervalMillis(view, group.source) };
    })
    .sort((a, b) => Number(a.keeps) - Number(b.keeps) || a.millis - b.millis)
    .map(({ group }) => group);
}

/** `keep` covers the files of empty runs too, and a frequent poll has far more of those than successes. */
function* emptyRunsFirst<T>(
  view: ClusterView,
  source: JobSource,
  { items, jobOf }: Pick<Evictable<T>, "jobOf"> & { readonly items: Iterable<T> },
): Generator<T> {
  const schedule = keepingSchedule(view, source);
  if (schedule?.keepMillis === undefined || !hasEmptyRuns(view, schedule)) return yield* items;
  const isEmpty = emptyTest(view, schedule);
  const others: T[] = [];
  for (const item of items) {
    const at = jobOf(item)?.scheduled?.at;
    if (at !== undefined && isEmpty(at)) yield item;
    else others.push(item);
  }
  yield* others;
}

const isNeeded = (view: ClusterView, job: Job | undefined): boolean =>
  job !== undefined && view.neededBy(job) !== null;

/** Measured up to the present, so that a burst of runs, or a schedule that has stopped, fades. */
function intervalMillis(view: ClusterView, source: JobSource): number {
  const times: number[] = [];
  while (source !== null && times.length < MEASURED_RUNS) {
    const at = timeBefore(view, source, times.at(-1) ?? Infinity);
    if (at === undefined) break;
    times.push(at);
  }
  if (times.length < 2) return Number.MAX_SAFE_INTEGER;
  return (Math.max(view.appliedAt, ...times) - Math.min(...times)) / (times.length - 1);
}
