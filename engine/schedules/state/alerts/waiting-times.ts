import { utcTime } from "../../../lib/time/local-time.ts";
import { activeMillis } from "../../../state/cluster/pause.ts";
import { isAway } from "../absence.ts";
import { SCHEDULED_RUN } from "../runs/scheduled-run.ts";
import { hasWaitedDay, isDueJob, lacksNodeTooLong, seenFor } from "./graces.ts";
import type { JobWait } from "./job-waits.ts";
import { type OwedTime, owedToNeeds } from "./owed-times.ts";
import {
  DAY_MILLIS,
  dayMillis,
  HOUR_MILLIS,
  inLogTime,
  isLeftToLimit,
  MINUTE_MILLIS,
  onClocks,
  type Review,
} from "./review.ts";
import { namedUntil } from "./schedule-health.ts";
import { lastStartOf } from "./schedule-jobs.ts";

/** The times that have no job yet, and whose grace has expired. `overdue-jobs.ts` has the others. */

/** A calendar with a time that is not frequent has at most one in each hour of a day. */
const MIXED_TIMES_MAX = 24;

/**
 * A time that waits for a need is overdue at once if the need is broken, and otherwise after a day.
 *
 * Example: Monday's report needs Monday's load. If the load fails, the report is overdue at once.
 * If the load is still running, the report is overdue on Tuesday.
 */
export function* overdueForNeeds(review: Review): Generator<OwedTime> {
  for (const run of review.schedule.blocked ?? []) {
    const { at } = run;
    const owed = owedToNeeds(review, run, review.times);
    const isLong = !review.isSettling && hasWaitedDay(review, at);
    if (owed === undefined) yield* overdueWithoutCause(review, at);
    else if (owed.isBroken || isLong) yield owed;
  }
}

/**
 * The first time in the queue is overdue by `isQueueStalled`. Each later one has a day of its own.
 *
 * Example: Monday's run never ends. Tuesday is overdue first, and Wednesday on Thursday.
 */
export function* overdueInQueue(review: Review, waits: readonly JobWait[]): Generator<OwedTime> {
  const { schedule } = review;
  const { id, waiting, absence } = schedule;
  const [at, ...later] = waiting;
  if (at === undefined) return;
  if (waits.length === 0 && !isAway(schedule)) {
    for (const one of waiting) yield* overdueWithoutCause(review, one);
    return;
  }
  const awaited = absence?.awaited ?? `an earlier run (job ${waits[0]?.job.id})`;
  const detail = `runs have been waiting since ${utcTime(at)} for ${awaited}; see: nl schedule history ${id}`;
  if (isQueueStalled(review, waits, at)) yield { at, kind: "queued", detail };
  for (const one of later.filter((time) => hasWaitedDay(review, time))) {
    const cause = `is waiting for ${awaited}; see: nl schedule history ${id}`;
    yield { at: one, kind: "queued", detail: `the run of ${utcTime(one)} ${cause}` };
  }
}

/**
 * In an absence, the queue has the grace of a job without a node. In any case it has a day, which
 * counts from the start of the due run ahead of it if that is earlier than its first time.
 *
 * Example: an hourly run starts on Monday at 02:00 and hangs. 03:00 is overdue on Tuesday at 02:00.
 * Behind a backfill, which is no due run, it would be overdue on Tuesday at 03:00.
 */
function isQueueStalled(review: Review, waits: readonly JobWait[], at: number): boolean {
  const { view, schedule } = review;
  const running = waits.filter(({ kind }) => kind === "running").map(({ job }) => job);
  const absentMillis = schedule.absence && running.length === 0 ? seenFor(review, "absence") : 0;
  if (lacksNodeTooLong(review, at, absentMillis)) return true;
  const starts = running.filter(isDueJob).map((job) => lastStartOf(view, job) ?? Infinity);
  return hasWaitedDay(review, at, Math.min(inLogTime(review, at), ...starts));
}

/**
 * A resumption restarts every other grace, so regular pauses would hide a run that never ends. The
 * first time that such a run has held up is therefore overdue after a day, however often the schedule was paused.
 *
 * Example: an hourly schedule is paused every night. Its run of Monday 10:00 hangs, so 11:00 is
 * skipped. That time is overdue on Tuesday at 11:00, although the schedule was resumed that morning.
 */
export function* heldUpAcrossPause(review: Review, waits: readonly JobWait[]): Generator<OwedTime> {
  const { view, schedule, health, now } = review;
  const { job } = waits.find(({ kind, job }) => kind === "running" && isDueJob(job)) ?? {};
  const spansPause = job !== undefined && job.submittedAt < health.watchedSince;
  if (!spansPause || schedule.overlap === "allow") return;
  const { dropped } = view.index(SCHEDULED_RUN).of(schedule);
  const at = dropped.after(onClocks(review, job.submittedAt)) ?? schedule.waiting[0];
  if (!at) return;
  const since = Math.max(job.submittedAt, inLogTime(review, at));
  if (activeMillis(view, since, now) < dayMillis(review, at)) return;
  const detail = `no run has started since ${utcTime(at)}, because job ${job.id} is still running; see: nl schedule history ${schedule.id}`;
  yield { at, kind: "record", detail };
}

/** The leader decides no time while the clocks disagree, or are far behind the last decided time. */
export function* overdueUndecided(review: Review): Generator<OwedTime> {
  const { schedule, health, times } = review;
  const [first, until] = [firstUndecided(review), namedUntil(health)];
  const firsts = first < until ? [first, times.next(schedule, until - 1)] : [first];
  for (const at of new Set(firsts.flatMap((one) => [one, firstWithUsualGrace(review, one)])))
    yield* overdueWithoutCause(review, at, schedule.jitterMillis);
  yield* overdueAfterSetBack(review);
}

/** From `from` on, the first time that is not left to `no_success_for`, if it is a day old; else `from`. */
function firstWithUsualGrace(review: Review, from: number): number {
  const { schedule, times, clockAt } = review;
  let at = from;
  for (let i = 0; i < MIXED_TIMES_MAX && at + DAY_MILLIS <= clockAt; i++) {
    if (!isLeftToLimit(review, at)) return at;
    at = times.next(schedule, at);
  }
  return from;
}

export function firstUndecided({ schedule, times }: Review): number {
  const { nextAt, lastAt } = schedule;
  if (nextAt === null) return Infinity;
  return nextAt > lastAt ? nextAt : times.next(schedule, lastAt);
}

/**
 * A time that nothing holds up is overdue after a day, once the leader has seen it so for a minute.
 *
 * Example: the clocks are set forward by two days. Yesterday's time is at once a day old, but it is
 * decided within the minute, and raises no alert.
 */
function* overdueWithoutCause(review: Review, at: number, jitterMillis = 0): Generator<OwedTime> {
  if (!hasWaitedDay(review, at, inLogTime(review, at + jitterMillis))) return;
  if (seenFor(review, `unstarted ${at}`) < MINUTE_MILLIS) return;
  const detail = `the run of ${utcTime(at)} has not been started; see: nl status`;
  yield { at, kind: "record", detail };
}

/**
 * The last decided time is over an hour ahead of the clocks, and has been so for a minute.
 *
 * Example: a run starts while the clocks are a week ahead. After their correction nothing is due for
 * a week, unless the leader can rewind the schedule.
 */
function* overdueAfterSetBack(review: Review): Generator<OwedTime> {
  const { lastAt: at } = review.schedule;
  if (at <= review.clockAt + HOUR_MILLIS || seenFor(review, "ahead") < MINUTE_MILLIS) return;
  const detail = `no run can start before ${utcTime(at)}, because the servers' clocks were set back; correct them, or remove the schedule and add it again`;
  yield { at, kind: "record", detail };
}
