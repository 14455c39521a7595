import { utcTime } from "../../lib/time/local-time.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { lastInstants, nextInstant } from "../calendar/instants.ts";
import { isSuccessful, type RunOutcome } from "../model/run-outcome.ts";
import type { Timing } from "../model/schedule.ts";
import type { ExaminedDeadline, Watched } from "../state/alerts/schedule-health.ts";
import { isPolling, runsWithWork } from "../state/runs/polling.ts";
import { runAt, runsBefore } from "../state/runs/read-runs.ts";
import { recordedTime } from "../state/runs/recorded-time.ts";
import { historyOf } from "../state/runs/run-history.ts";
import { obstacleText, outcomeOf, reasonOf } from "../state/runs/run-outcome.ts";
import { hasStarted, isEarly } from "../state/runs/run-state.ts";
import { SCHEDULED_RUN, type ScheduledRun } from "../state/runs/scheduled-run.ts";
import type { Schedule } from "../state/schedule.ts";

/**
 * `done_by` needs a success in its window. The latest due run, or a later one, must also have ended
 * well. Each deadline is examined once, and only if a run was due since the one before.
 *
 * Example: an hourly poll has `done_by: "07:00"`, so its window opens at 11:00 on the day before.
 * Monday's file is loaded at 13:00, which ends Monday's alert. Tuesday needs another success.
 */

/** `late` says why it was missed. */
type Examination = { readonly deadline: ExaminedDeadline; readonly late?: string };

const HOUR_MILLIS = 3_600_000;
const WINDOW_MILLIS = 20 * HOUR_MILLIS;
/** A frequent poll is nearly always under way, and has then had no time to turn out empty. */
const GRACE_MILLIS = 60_000;

/** The first time of `done_by` that has not been examined, and follows the last edit or resumption. */
export function nextDeadline(watched: Watched): number {
  const { schedule, health } = watched;
  if (schedule.doneBy === undefined || schedule.paused) return Infinity;
  const until = Math.max(health.deadline?.at ?? 0, health.watchedSince, schedule.updatedAt);
  return nextInstant(daily(schedule, schedule.doneBy), until as UnixMillis) ?? Infinity;
}

/** Examines the latest deadline that follows a due time. Undefined until another has passed. */
export function examineDeadline(watched: Watched, clockAt: UnixMillis): Examination | undefined {
  const { schedule, health } = watched;
  const { doneBy = "", doneFrom, timezone } = schedule;
  const first = nextDeadline(watched);
  if (first > clockAt) return undefined;
  const deadlines = daily(schedule, doneBy);
  const at = lastOf(deadlines, clockAt);
  const dueAt = lastDueTime(watched, lastOf(deadlines, first - 1), at);
  if (dueAt === undefined) return { deadline: { from: 0, lateAt: 0, ...health.deadline, at } };
  const owedAt = nextInstant(deadlines, dueAt) ?? at;
  const opening = lastOf(daily(schedule, doneFrom ?? "00:00"), dueAt);
  const usualFrom =
    doneFrom === undefined ? Math.min(opening, Math.max(0, owedAt - WINDOW_MILLIS)) : opening;
  const lateWorkAt = lateWork(watched, deadlines, owedAt);
  const from = Math.min(opening, Math.max(usualFrom, lateWorkAt + 1));
  const lateAt = Math.max(from, lastWithWork(watched, owedAt) ?? dueAt);
  // After an outage, a run can have ended between the deadline and this review.
  const isInTime = ({ finishedAt }: ScheduledRun): boolean =>
    finishedAt === null || finishedAt <= owedAt + GRACE_MILLIS || finishedAt > clockAt;
  const deadline = { at, from, lateAt };
  if (isDeadlineMet({ ...watched, health: { ...health, deadline } }, isInTime))
    return { deadline: { at, from: 0, lateAt: 0 } };
  const excluded =
    from > usualFrom && lateWorkAt > 0
      ? `; the run of ${utcTime(lateWorkAt)} counted as late work for the deadline before; if it was early instead, set alert.done_from`
      : "";
  const why = whyLate(watched, deadline);
  return { deadline, late: `not done by ${doneBy} (${timezone}): ${why}${excluded}` };
}

/** The first success after the deadline before `at`, if that one had none in its window; or 0. */
function lateWork(watched: Watched, deadlines: Timing, at: number): number {
  const { view, schedule, health } = watched;
  if (schedule.doneFrom !== undefined) return 0;
  const previous = lastOf(deadlines, at - 1);
  const opening = Math.min(previous - WINDOW_MILLIS, lastOf(daily(schedule, "00:00"), previous));
  const first = view
    .index(SCHEDULED_RUN)
    .of(schedule)
    .succeeded.after(opening - 1);
  if (first === undefined || first < previous) return 0;
  // The records of a frequent poll soon expire. Then only a deadline that was missed although its
  // whole window counted is known to have had no success.
  const { from = 0, lateAt = 0 } = health.deadline ?? {};
  const hasRecords = (historyOf(view, schedule)?.unknownUntil ?? 0) < opening;
  if (!hasRecords && (lateAt === 0 || from > previous - WINDOW_MILLIS)) return 0;
  // A backfill from before the schedule's times shows that work was expected then.
  const isBackfill = first < schedule.startsAt;
  const dueAt = lastDueTime(watched, lastOf(deadlines, previous - 1), previous);
  return isBackfill || dueAt !== undefined ? first : 0;
}

/** Whether the last deadline that was missed has its runs by now. Only those that `counts` accepts do. */
export function isDeadlineMet(
  { view, schedule, health }: Watched,
  counts = (_: ScheduledRun) => true,
): boolean {
  const { from = 0, lateAt = 0 } = health.deadline ?? {};
  const { succeeded, polled } = view.index(SCHEDULED_RUN).of(schedule);
  const rerunTimes = [...view.scheduledJobs(schedule).unfinished].flatMap(
    (id) => view.jobs.get(id)?.scheduled?.at ?? [],
  );
  const has = (times: typeof polled, since: number, isWanted: typeof isSuccessful): boolean => {
    const fits = (at: UnixMillis): boolean => {
      const run = at >= since ? runAt(view, schedule, at) : undefined;
      if (run === undefined || run.hasOwnValues || isEarly(schedule, run)) return false;
      return isWanted(outcomeOf(run)) && counts(run);
    };
    for (let at = times.after(since - 1); at !== undefined; at = times.after(at))
      if (fits(at)) return true;
    // The index lacks a time that is being rerun, and one that was passed over.
    return [...new Set(rerunTimes), lateAt as UnixMillis].some(fits);
  };
  return lateAt === 0 || (has(succeeded, from, isSuccessful) && has(polled, lateAt, hasEndedWell));
}

const hasEndedWell = (outcome: RunOutcome | undefined): boolean =>
  isSuccessful(outcome) || outcome === "empty";

function daily({ timezone, startsAt }: Schedule, timeOfDay: string): Timing {
  const [hour, minute] = timeOfDay.split(":").map(Number);
  return { when: { kind: "cron", cron: `${minute} ${hour} * * *` }, timezone, startsAt };
}

const lastOf = (timing: Timing, until: number): number =>
  lastInstants(timing, until as UnixMillis, 1)[0] ?? 0;

/** A backfill replaces the record of a time, and with it the cause. */
const isDue = ({ cause }: ScheduledRun): boolean => cause !== "manual" && cause !== "webhook";

/** The calendar has only the times since the last edit, and records have the earlier ones. */
function lastDueTime(watched: Watched, from: number, until: number): UnixMillis | undefined {
  const { view, schedule, health } = watched;
  const since = Math.max(from, health.watchedSince);
  const last = lastOf(schedule, until - 1) as UnixMillis;
  const at = last >= Math.max(since, schedule.startsAt) && recordedTime(view, schedule, last);
  if (at && !runAt(view, schedule, at)?.isExcepted) return at;
  const run = runsBefore(view, schedule, until).find(
    (one) => one.at < from || (isDue(one) && !one.isExcepted),
  );
  if (run === undefined || run.at < from) return undefined;
  const hasCaughtUp =
    run.state === "waiting" || (hasStarted(run) && (run.submittedAt ?? 0) >= since);
  return run.at >= since || hasCaughtUp ? run.at : undefined;
}

/** Of a poll, the latest due run that has not turned out empty, or 0. Undefined for other schedules. */
function lastWithWork({ view, schedule }: Watched, deadline: number): number | undefined {
  if (!isPolling(view, schedule)) return undefined;
  return runsWithWork(view, schedule, deadline - GRACE_MILLIS + 1).find(isDue)?.at ?? 0;
}

const STATES: Readonly<Record<string, string>> = {
  running: "is still running",
  waiting: "is still waiting",
  completed: "ended late",
  failed: "failed",
  cancelled: "was cancelled",
};

function whyLate({ view, schedule }: Watched, { from, lateAt }: ExaminedDeadline): string {
  const run = runAt(view, schedule, lateAt as UnixMillis);
  if (isPolling(view, schedule) && (run === undefined || run.isEmpty)) {
    const [latest] = runsBefore(view, schedule);
    const obstacle = latest?.isEmpty && obstacleText(latest);
    return obstacle || `no run since ${utcTime(from)} has had anything to do`;
  }
  if (run === undefined) return `the run of ${utcTime(lateAt)} has not started`;
  const { kind, step } = reasonOf(run) ?? {};
  const where = kind === "failed" && step ? ` in step ${step}` : "";
  return `the run of ${utcTime(lateAt)} ${STATES[run.state] ?? "did not run"}${where}`;
}
