import { utcTime } from "../../../lib/time/local-time.ts";
import { activeMillis } from "../../../state/cluster/pause.ts";
import type { Job } from "../../../state/cluster-state.ts";
import { hasWaitedDay, isDueJob, lacksNodeTooLong, seenFor } from "./graces.ts";
import { AWAITED, type JobWait, lostNodeOf } from "./job-waits.ts";
import type { OwedTime } from "./owed-times.ts";
import { DAY_MILLIS, inLogTime, MINUTE_MILLIS, type Review, waitedMillis } from "./review.ts";
import { lastStartAmong, lastStartOf, submittedWith } from "./schedule-jobs.ts";

/** Longer than a run that spans a weekend. */
const HANG_MILLIS = 3 * DAY_MILLIS;

/** The times whose jobs exist, but have waited or run for longer than their grace. */
export function* overdueJobs(review: Review, waits: readonly JobWait[]): Generator<OwedTime> {
  const { view } = review;
  const isIdle = !waits.some(({ kind }) => kind === "running");
  for (const wait of waits) {
    const { job } = wait;
    if (job.hasOwnValues) continue;
    const at = job.scheduled?.at ?? job.submittedAt;
    // The grace comes first, so that the leader also observes a wait that does not count yet.
    if (!isPastGrace(review, wait, at) || !countsForStuck(review, wait, isIdle)) continue;
    yield {
      at,
      kind: "job",
      detail: `the run of ${utcTime(at)} ${causeOf(review, wait)}; see: nl explain ${job.id}`,
      startedAt: lastStartAmong(view, submittedWith(view, job)),
    };
  }
}

/**
 * A due run always counts. Any other counts while it waits for an earlier run, or once it can hold
 * up a due time: nothing runs, and a time has been decided since its submission.
 *
 * Example: a manual run of a weekly schedule waits for approval from Tuesday on. It raises no alert
 * on Wednesday, but does when next Monday's time has come.
 */
function countsForStuck({ schedule }: Review, { job, kind }: JobWait, isIdle: boolean): boolean {
  const mayHoldUpDueTime = isIdle && schedule.lastAt > job.submittedAt;
  return isDueJob(job) || kind === "run" || mayHoldUpDueTime;
}

function isPastGrace(review: Review, { job, kind }: JobWait, at: number): boolean {
  if (kind === "running") return isHanging(review, job, at);
  const wait = lengthOfWait(review, job, at);
  return kind === "node" ? isPastNodeGrace(review, job, wait) : wait.isLong;
}

/**
 * A run hangs if it has executed for three days and the next time is due. This rule is only for
 * `overlap: allow` and one-off schedules. Any other long run raises the alert by the times that it holds up.
 *
 * Example: a daily run that began on Monday hangs on Thursday. A weekly one hangs on the next Monday.
 */
function isHanging(review: Review, job: Job, at: number): boolean {
  const { view, schedule, now } = review;
  if (schedule.overlap !== "allow" && schedule.when.kind !== "at") return false;
  const millis = activeMillis(view, lastStartOf(view, job) ?? now, now);
  return millis >= HANG_MILLIS && isNextDue(review, at);
}

/** A schedule without a later time has nothing to wait for. */
function isNextDue({ schedule, times, clockAt }: Review, at: number): boolean {
  const next = schedule.lastAt > at ? 0 : times.next(schedule, at);
  return next <= clockAt || next === Infinity;
}

type WaitLength = {
  readonly at: number;
  /** A job of its run has started. */
  readonly hasBegun: boolean;
  /** The wait has lasted a day. */
  readonly isLong: boolean;
};

/**
 * A due run that has not begun has waited since its time, also for a need or in the queue. Any other
 * has waited since its last progress.
 *
 * Example: Monday 02:00 gets its need at 20:00, and then awaits approval. It is overdue on Tuesday at
 * 02:00. If a step before the approval had ended at 21:00, it would be overdue on Tuesday at 21:00.
 */
function lengthOfWait(review: Review, job: Job, at: number): WaitLength {
  const { view } = review;
  const jobs = submittedWith(view, job);
  const hasBegun = jobs.some((one) => lastStartOf(view, one) !== null);
  const since = !hasBegun && isDueJob(job) ? inLogTime(review, at) : lastProgressOf(review, jobs);
  return { at, hasBegun, isLong: hasWaitedDay(review, at, since) };
}

/** When one of these jobs was last submitted, assigned or ended. */
const lastProgressOf = ({ view }: Review, jobs: readonly Job[]): number =>
  jobs.reduce((last, { id, submittedAt, run }) => {
    const { assignedAt = 0, finishedAt } = view.attemptsOf(id).at(-1) ?? {};
    return Math.max(last, submittedAt, assignedAt, finishedAt ?? 0, run?.finishedAt ?? 0);
  }, 0);

/**
 * The leader counts `lacksNodeTooLong` from when it first saw the wait, so an election restarts that
 * grace. It does not restart the day, after which a minute of observation suffices.
 *
 * Example: an hourly job finds no node from 02:00 on, and is overdue at 03:00. With an election every
 * half hour, it is overdue at about 02:00 on the next day.
 */
function isPastNodeGrace(review: Review, job: Job, { at, hasBegun, isLong }: WaitLength): boolean {
  const isUnstartedForDay = !hasBegun && waitedMillis(review, job.submittedAt) >= DAY_MILLIS;
  // An array waits for a moment between its elements, so each of them begins a new wait.
  const { completed = 0, failed = 0 } = job.links?.elements ?? {};
  const seenMillis = seenFor(review, `${job.id} ${job.updatedIndex} ${completed + failed}`);
  if (isUnstartedForDay || isLong) return seenMillis >= MINUTE_MILLIS;
  return lacksNodeTooLong(review, at, seenMillis);
}

function causeOf({ view }: Review, { job, kind }: JobWait): string {
  const lost = lostNodeOf(view, job);
  if (lost) return `has lost its node ${lost}`;
  return kind === "running" ? "has been running for days" : `is waiting for ${AWAITED[kind]}`;
}
