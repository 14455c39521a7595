import type { UnixMillis } from "../../../model/ids.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import { sourceName } from "../../../state/jobs/job-source.ts";
import { specOf } from "../../../state/jobs/spec-of.ts";
import { perState } from "../../../state/per-state.ts";
import type { Series, SeriesName } from "../../../state/store/series-index.ts";
import { timesOfCompleteSteps } from "../legacy/complete-steps.ts";
import { EARLIER_SUCCESS, SCHEDULED_RUN } from "../runs/scheduled-run.ts";
import type { Schedule } from "../schedule.ts";
import { storedFiles } from "./stored-files.ts";

/**
 * A series is the successes that stored a file for one step name and pattern, as each job's own spec
 * has them. Those with at least 1 KiB form a second series (ADR-0134). Apply must call nothing here.
 *
 * Example: with `keep: 1`, a step writes its dump on Monday, an empty one on Tuesday, and none on
 * Wednesday. Monday and Tuesday are each the newest of a series, until it writes the next dump.
 *
 * The files of a completed step also count if its run has failed. They displace none of a success,
 * because the step that failed may have been their verification.
 */

/** The times of the newest members, with the series in which each is one. */
export type NewestMembers = ReadonlyMap<UnixMillis, readonly SeriesName[]>;

type TimeBefore = (before: number) => UnixMillis | undefined;

const cached = perState(() => new Map<string, NewestMembers>());

export function newestMembers(view: ClusterView, schedule: Schedule, count = 1): NewestMembers {
  return cached(view).getOrInsertComputed(`${count} ${sourceName(schedule)}`, () => {
    const members = new Map<UnixMillis, SeriesName[]>();
    for (const series of readIndex(view, schedule).series()) {
      const ofSuccesses = newestOf(series, successFinder(view, schedule), count);
      for (const at of ofSuccesses.union(newestOf(series, regularRunFinder(view, schedule), count)))
        members.getOrInsert(at, []).push(series);
    }
    return members;
  });
}

/** The times that `keep: count` retains for their files. */
export function timesKeptForFiles(
  view: ClusterView,
  schedule: Schedule,
  count: number,
): ReadonlySet<UnixMillis> {
  const { withoutReport } = readIndex(view, schedule);
  const earlier =
    withoutReport.size === 0
      ? []
      : timesOfCompleteSteps(view, schedule, count).intersection(withoutReport);
  return new Set([...newestMembers(view, schedule, count).keys(), ...earlier]);
}

/** Whether this step or element has the newest files of a series. */
export const hasNewestFiles = (view: ClusterView, schedule: Schedule, job: Job): boolean =>
  job.state === "completed" &&
  job.scheduled !== null &&
  (newestMembers(view, schedule).get(job.scheduled.at) ?? []).some(
    ({ step }) => step === specOf(job.spec).name,
  );

/** Finds the latest success before a time. It stays one while a rerun has opened it again. */
export function successFinder(view: ClusterView, schedule: Schedule): TimeBefore {
  const { succeeded } = view.index(SCHEDULED_RUN).of(schedule);
  const reopened = view.index(EARLIER_SUCCESS).of(schedule).succeeded;
  return (at) =>
    (Math.max(succeeded.before(at) ?? 0, reopened.before(at) ?? 0) as UnixMillis) || undefined;
}

/** Finds the latest run before a time that is not empty, and has no parameters of its own. */
function regularRunFinder(view: ClusterView, schedule: Schedule): TimeBefore {
  const { notEmpty, withOwnValues } = view.index(SCHEDULED_RUN).of(schedule);
  return (before) => {
    let at = notEmpty.before(before);
    while (at !== undefined && withOwnValues.before(at + 1) === at) at = notEmpty.before(at);
    return at;
  };
}

/** Examines up to `countMax` of the times that the index lacks, and returns their number. */
export function updateSeries(view: ClusterView, schedule: Schedule, countMax: number): number {
  const { series, byTime } = view.scheduledJobs(schedule);
  const jobsAt = (at: UnixMillis) =>
    [...(byTime.get(at) ?? [])].flatMap((id) => view.jobs.get(id) ?? []);
  return series.update((at) => storedFiles(view, jobsAt(at)), countMax);
}

function readIndex(view: ClusterView, schedule: Schedule) {
  updateSeries(view, schedule, Infinity);
  return view.scheduledJobs(schedule).series;
}

/** An array in which fewer elements have stored a file displaces none in which more have. */
function newestOf(
  { byShare }: Series,
  runBefore: TimeBefore,
  count: number,
): ReadonlySet<UnixMillis> {
  const retained = new Set<UnixMillis>();
  let newest: readonly UnixMillis[] = [];
  for (const { times } of [...byShare.values()].sort((a, b) => b.share - a.share)) {
    const own = runsAmong(times, runBefore).take(count);
    newest = [...new Set([...newest, ...own])].sort((a, b) => b - a).slice(0, count);
    for (const at of newest) retained.add(at);
  }
  return retained;
}

/** Newest first. It skips a long series of other runs in one step. */
function* runsAmong(
  times: { readonly before: TimeBefore },
  runBefore: TimeBefore,
): Generator<UnixMillis> {
  for (let at = times.before(Infinity); at !== undefined;) {
    const run = runBefore(at + 1);
    if (run === at) yield at;
    at = run && times.before(Math.min(at, run + 1));
  }
}
