import type { UnixMillis } from "../../../model/ids.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import { TRIAL_RUN_INDEX } from "../../../state/jobs/schedule-link.ts";
import { rebuiltRun, rebuiltTimeBefore, unknownUntilBefore9 } from "../legacy/rebuilt-run.ts";
import type { Schedule } from "../schedule.ts";
import { historyKey, historyOf } from "./run-history.ts";
import { advances, countsForNeeds, hasDoneWork, isSuccess } from "./run-state.ts";
import { type HistoryKey, runRecordId, SCHEDULED_RUN, type ScheduledRun } from "./scheduled-run.ts";

/** The record of a scheduled time. Until the upgrade has stored it, it is built on demand. */
export function runAt(
  view: ClusterView,
  key: HistoryKey,
  at: UnixMillis,
): ScheduledRun | undefined {
  const stored = view.records(SCHEDULED_RUN).get(runRecordId(key, at));
  return stored ?? (at < importedFrom(view, key) ? rebuiltRun(view, key, at) : undefined);
}

/** The latest time before `before` that has a record. */
export function timeBefore(
  view: ClusterView,
  key: HistoryKey,
  before: number,
): UnixMillis | undefined {
  const stored = view.index(SCHEDULED_RUN).of(key).all.before(before);
  const limit = Math.min(before, importedFrom(view, key));
  const rebuilt = limit > 0 ? rebuiltTimeBefore(view, key, limit) : undefined;
  return (rebuilt ?? 0) > (stored ?? 0) ? rebuilt : stored;
}

/** Newest first. The state may change during the iteration. */
export function* runsBefore(
  view: ClusterView,
  key: HistoryKey,
  before = Number.POSITIVE_INFINITY,
): Generator<ScheduledRun> {
  for (let at = timeBefore(view, key, before); at !== undefined; at = timeBefore(view, key, at)) {
    const run = runAt(view, key, at);
    if (run !== undefined) yield run;
  }
}

/** Like `runsBefore`, in a time that does not depend on the number of empty runs. */
export function* notEmptyRunsBefore(
  view: ClusterView,
  key: HistoryKey,
  before = Number.POSITIVE_INFINITY,
): Generator<ScheduledRun> {
  if (!hasEmptyRuns(view, key)) return yield* runsBefore(view, key, before);
  const { notEmpty } = view.index(SCHEDULED_RUN).of(key);
  for (let at = notEmpty.before(before); at !== undefined; at = notEmpty.before(at)) {
    const run = runAt(view, key, at);
    if (run !== undefined) yield run;
  }
}

/** The time of the latest run that has jobs and is not empty. */
export function lastStoredWork(view: ClusterView, key: HistoryKey): UnixMillis | undefined {
  const { byTime } = view.scheduledJobs(key);
  return notEmptyRunsBefore(view, key).find(({ at }) => byTime.has(at))?.at;
}

export function hasEmptyRuns(view: ClusterView, key: HistoryKey): boolean {
  const { all, notEmpty } = view.index(SCHEDULED_RUN).of(key);
  return all.size > notEmpty.size;
}

export function lastSuccess(
  view: ClusterView,
  key: HistoryKey,
  before = Number.POSITIVE_INFINITY,
): ScheduledRun | undefined {
  if (importedFrom(view, key) > 0) return runsBefore(view, key, before).find(isSuccess);
  const at = view.index(SCHEDULED_RUN).of(key).succeeded.before(before);
  return at && runAt(view, key, at);
}

/** Like `lastSuccess`, but a run with other parameter values counts, as for `no_success_for`. */
export function lastCompletion(view: ClusterView, key: HistoryKey): ScheduledRun | undefined {
  if (importedFrom(view, key) > 0) return runsBefore(view, key).find(hasDoneWork);
  const at = view.index(SCHEDULED_RUN).of(key).completed.fromEnd(0);
  return at && runAt(view, key, at);
}

/** The value of `NL_PREVIOUS_AT` for a run at `at`. */
export const previousTime = (
  view: ClusterView,
  key: HistoryKey,
  at: number,
): UnixMillis | undefined =>
  importedFrom(view, key) > 0
    ? runsBefore(view, key, at).find(advances)?.at
    : view.index(SCHEDULED_RUN).of(key).advanced.before(at);

/** The first time since a run last started that was skipped because a needed run did not take place. */
export function firstWithoutNeed(view: ClusterView, key: HistoryKey): ScheduledRun | undefined {
  const { withoutNeed, started } = view.index(SCHEDULED_RUN).of(key);
  const at = withoutNeed.after(started.fromEnd(0) ?? 0);
  return at && runAt(view, key, at);
}

/** The latest time, up to `until`, whose run `needs` follows. */
export function followedTime(
  view: ClusterView,
  key: HistoryKey,
  until: number,
): UnixMillis | undefined {
  if (importedFrom(view, key) > 0) return runsBefore(view, key, until + 1).find(countsForNeeds)?.at;
  return view
    .index(SCHEDULED_RUN)
    .of(key)
    .followed.before(until + 1);
}

export const hasSucceeded = (view: ClusterView, schedule: Schedule, at: UnixMillis): boolean =>
  hasDoneWork(runAt(view, schedule, at));

/** Whether a time has no record, and is so old that it may have run nevertheless. */
export const isBeforeRecords = (view: ClusterView, key: HistoryKey, at: UnixMillis): boolean =>
  at <= (historyOf(view, key)?.unknownUntil ?? unknownUntilBefore9(view, key)) &&
  timeBefore(view, key, at + 1) !== at;

/** The record of the time that a job ran for. It describes another run if the job's was replaced. */
export function runForJob(view: ClusterView, { scheduled }: Job): ScheduledRun | undefined {
  if (scheduled === null || scheduled.createdIndex === TRIAL_RUN_INDEX) return undefined;
  return runAt(view, historyKey(scheduled), scheduled.at);
}

/** Whether a job belongs to a run that had nothing to do. */
export const isOfEmptyRun = (view: ClusterView, job: Job): boolean =>
  runForJob(view, job)?.isEmpty === true;

/** Whether a later run of the same time, which a backfill starts, has replaced the job's run. */
export function isRunReplaced(view: ClusterView, job: Job): boolean {
  const run = runForJob(view, job);
  return run !== undefined && run.runId !== job.scheduled?.runId;
}

/** The records from this time on are all stored. */
const importedFrom = (view: ClusterView, key: HistoryKey): number =>
  historyOf(view, key)?.importBefore ?? 0;
