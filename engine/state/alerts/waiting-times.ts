import { utcTime } from "../../lib/time/local-time.ts";
import { activeMillis } from "../cluster/pause.ts";
import type { Job } from "../cluster-state.ts";
import { SCHEDULED_RUN } from "../runs/scheduled-run.ts";
import { isAway } from "../schedules/absence.ts";
import { AWAITED, type JobWait, lostNodeOf } from "./job-waits.ts";
import { type OwedTime, owedToNeeds } from "./owed-times.ts";
import {
  DAY_MILLIS,
  dayMillis,
  HOUR_MILLIS,
  inLogTime,
  MINUTE_MILLIS,
  onClocks,
  type Review,
  waitedMillis,
} from "./review.ts";
import { lastStartAmong, lastStartOf, submittedWith } from "./schedule-jobs.ts";

/** The times that have no result, and whose grace has expired. */

/** Longer than a run that spans a weekend. */
const HANG_MILLIS = 3 * DAY_MILLIS;

export function* overdueForNeeds(review: Review): Generator<OwedTime> {
  for (const run of review.schedule.blocked ?? []) {
    const { at } = run;
    const owed = owedToNeeds(review, run, review.times);
    const isLong = !review.isSettling && hasWaitedDay(review, at);
    if (owed === undefined) yield* unstarted(review, at);
    else if (owed.isBroken || isLong) yield owed;
  }
}

/** A manual run, a backfill or a delivery counts once it can hold up a due time, or waits in the queue. */
export function* overdueJobs(review: Review, waits: readonly JobWait[]): Generator<OwedTime> {
  const { view, schedule } = review;
  const isIdle = !waits.some(({ kind }) => kind === "running");
  for (const wait of waits) {
    const { job } = wait;
    if (job.hasOwnValues) continue;
    const at = job.scheduled?.at ?? job.submittedAt;
    const counts =
      isDue(job) || wait.kind === "run" || (isIdle && schedule.lastAt > job.submittedAt);
    if (!isJobOverdue(review, wait, at) || !counts) continue;
    yield {
      at,
      kind: "job",
      detail: `the run of ${utcTime(at)} ${causeOf(review, wait)}; see: nl explain ${job.id}`,
      startedAt: lastStartAmong(view, submittedWith(view, job)),
    };
  }
}

function causeOf({ view }: Review, { job, kind }: JobWait): string {
  const lost = lostNodeOf(view, job);
  if (lost) return `has lost its node ${lost}`;
  return kind === "running" ? "has been running for days" : `is waiting for ${AWAITED[kind]}`;
}

const isDue = ({ runCause, rerunCause }: Job): boolean =>
  (runCause === "time" || runCause === "needs") && rerunCause === undefined;

function isJobOverdue(review: Review, { job, kind }: JobWait, at: number): boolean {
  if (kind === "running") return isHanging(review, job, at);
  const { view } = review;
  const jobs = submittedWith(view, job);
  const hasBegun = jobs.some((one) => lastStartOf(view, one) !== null);
  // Its earlier waits, for a need or in the queue, count too.
  const since = !hasBegun && isDue(job) ? inLogTime(review, at) : lastMoveOf(review, jobs);
  const isLong = hasWaitedDay(review, at, since);
  if (kind !== "node") return isLong;
  // An election resets what the leader has seen, but not the day.
  const isUnmoved = !hasBegun && waitedMillis(review, job.submittedAt) >= DAY_MILLIS;
  // An array waits for a moment between its elements, so each of them begins a new wait.
  const { completed = 0, failed = 0 } = job.links?.elements ?? {};
  const seenMillis = seenFor(review, `${job.id} ${job.updatedIndex} ${completed + failed}`);
  if (isUnmoved || isLong) return seenMillis >= MINUTE_MILLIS;
  return lacksNodeTooLong(review, at, seenMillis);
}

/** Any other long run raises the alert by the times that it holds up. */
function isHanging(review: Review, job: Job, at: number): boolean {
  const { view, schedule, now } = review;
  if (schedule.overlap !== "allow" && schedule.when.kind !== "at") return false;
  const millis = activeMillis(view, lastStartOf(view, job) ?? now, now);
  return millis >= HANG_MILLIS && isNextDue(review, at);
}

/** When one of these jobs was last submitted, assigned or ended. */
const lastMoveOf = ({ view }: Review, jobs: readonly Job[]): number =>
  jobs.reduce((last, { id, submittedAt, run }) => {
    const { assignedAt = 0, finishedAt } = view.attemptsOf(id).at(-1) ?? {};
    return Math.max(last, submittedAt, assignedAt, finishedAt ?? 0, run?.finishedAt ?? 0);
  }, 0);

/** A queued time has been held up since the start of the due run that is ahead of it. */
export function* overdueInQueue(review: Review, waits: readonly JobWait[]): Generator<OwedTime> {
  const { view, schedule } = review;
  const { id, waiting, absence } = schedule;
  const [at, ...later] = waiting;
  if (at === undefined) return;
  if (waits.length === 0 && !isAway(schedule)) return yield* unstarted(review, at);
  const running = waits.filter(({ kind }) => kind === "running").map(({ job }) => job);
  const starts = running.filter(isDue).map((job) => lastStartOf(view, job) ?? Infinity);
  const seenMillis = absence && running.length === 0 ? seenFor(review, "absence") : 0;
  const lacksNode = lacksNodeTooLong(review, at, seenMillis);
  if (!lacksNode && !hasWaitedDay(review, at, Math.min(inLogTime(review, at), ...starts))) return;
  const awaited = absence?.awaited ?? `an earlier run (job ${waits[0]?.job.id})`;
  const detail = `runs have been waiting since ${utcTime(at)} for ${awaited}; see: nl schedule history ${id}`;
  yield { at, kind: "queued", detail };
  for (const one of later.filter((time) => hasWaitedDay(review, time))) {
    const cause = `is waiting for ${awaited}; see: nl schedule history ${id}`;
    yield { at: one, kind: "queued", detail: `the run of ${utcTime(one)} ${cause}` };
  }
}

/** A resumption restarts every other grace, so regular pauses would hide a run that never ends. */
export function* heldUpAcrossPause(review: Review, waits: readonly JobWait[]): Generator<OwedTime> {
  const { view, schedule, health, now } = review;
  const { job } = waits.find(({ kind, job }) => kind === "running" && isDue(job)) ?? {};
  if (!job || job.submittedAt >= health.watchedSince || schedule.overlap === "allow") return;
  const { dropped } = view.index(SCHEDULED_RUN).of(schedule);
  const at = dropped.after(onClocks(review, job.submittedAt)) ?? schedule.waiting[0];
  const since = Math.max(job.submittedAt, inLogTime(review, at ?? 0));
  if (!at || activeMillis(view, since, now) < dayMillis(review, at)) return;
  const detail = `no run has started since ${utcTime(at)}, because job ${job.id} is still running; see: nl schedule history ${schedule.id}`;
  yield { at, kind: "record", detail };
}

/** The leader decides no time while the clocks disagree, or are far behind the last decided time. */
export function* overdueUndecided(review: Review): Generator<OwedTime> {
  const { lastAt: at, jitterMillis } = review.schedule;
  yield* unstarted(review, firstUndecided(review), jitterMillis);
  if (at <= review.clockAt + HOUR_MILLIS || seenFor(review, "ahead") < MINUTE_MILLIS) return;
  const detail = `no run can start before ${utcTime(at)}, because the servers' clocks were set back; correct them, or remove the schedule and add it again`;
  yield { at, kind: "record", detail };
}

/** Nothing holds this time up. It may have been so only for a moment, as after the clocks were set. */
function* unstarted(review: Review, at: number, jitterMillis = 0): Generator<OwedTime> {
  if (!hasWaitedDay(review, at, inLogTime(review, at + jitterMillis))) return;
  if (seenFor(review, `unstarted ${at}`) < MINUTE_MILLIS) return;
  const detail = `the run of ${utcTime(at)} has not been started; see: nl status`;
  yield { at, kind: "record", detail };
}

export function firstUndecided({ schedule, times }: Review): number {
  const { nextAt, lastAt } = schedule;
  if (nextAt === null) return Infinity;
  return nextAt > lastAt ? nextAt : times.next(schedule, lastAt);
}

function hasWaitedDay(review: Review, at: number, since = inLogTime(review, at)): boolean {
  const millis = since < review.now ? waitedMillis(review, since) : 0;
  // The calendar is slow, and cannot shorten the day.
  return millis >= DAY_MILLIS && millis >= dayMillis(review, at);
}

const seenFor = (review: Review, key: string): number =>
  waitedMillis(review, review.firstSeen(key, review.now));

/** A schedule without a later time has nothing to wait for. */
function isNextDue({ schedule, times, clockAt }: Review, at: number): boolean {
  const next = schedule.lastAt > at ? 0 : times.next(schedule, at);
  return next <= clockAt || next === Infinity;
}

const lacksNodeTooLong = ({ schedule, times }: Review, at: number, millis: number): boolean =>
  millis >= HOUR_MILLIS && millis >= Math.min(DAY_MILLIS, times.next(schedule, at) - at);
