import { utcTime } from "../../../lib/time/local-time.ts";
import { SUCCESS_LEVEL } from "../../../model/feature-level.ts";
import type { UnixMillis } from "../../../model/ids.ts";
import type { AlertEvent } from "../../../model/schedule.ts";
import { healthOf, SCHEDULE_HEALTH, type ScheduleHealth } from "../../alerts/schedule-health.ts";
import type { Applying } from "../../applying.ts";
import type { ClusterView } from "../../cluster-state.ts";
import { hasFailed, isPolling, lastPolledAt, runsWithWork } from "../../runs/polling.ts";
import { lastSuccess, runAt, runsBefore } from "../../runs/read-runs.ts";
import { isSuccess } from "../../runs/run-state.ts";
import { SCHEDULED_RUN, type ScheduledRun } from "../../runs/scheduled-run.ts";
import type { Schedule } from "../../schedules/schedule.ts";
import { isLateSuccess } from "./late-success.ts";

/**
 * A deadline is met if its own day has a success, and its latest run succeeded or was empty. Each
 * deadline is examined once, and only if a run was due since the one before.
 *
 * A poll cannot tell which day's file it has found. So if the previous deadline had no success, the
 * first one after it can count for it (`late-success.ts`), unless it has the latest due run's date.
 *
 * Example: a poll has `done_by: "07:00"`, and Monday's file is loaded at 10:00. That ends Monday's
 * alert, and Tuesday needs another success. If Tuesday's file is loaded at 03:00, the poll of 04:00
 * fails and that of 05:00 is empty, Tuesday's deadline is met.
 */

/** A time of `done_by`. The leader finds it, because apply has no calendar. */
export type PassedDeadline = {
  readonly name: string;
  readonly at: number;
  /** The deadline before it. A run for that very time belongs to this one. */
  readonly from: number;
  /** The last time of the schedule between the two; 0 = none. */
  readonly dueAt: number;
  /** The earliest time of a success that meets this deadline if the later runs are empty. */
  readonly workFrom: number;
  /** The start of the date of `dueAt`. */
  readonly dueDateFrom?: number | undefined;
};

/** `from` is the start of the deadline's own day, and `at` the time of the run that is late. */
type Late = { readonly from: number; readonly at: number; readonly why: string };

/** A frequent poll is nearly always under way, and has then had no time to turn out empty. */
const POLL_GRACE_MILLIS = 60_000;
const DAY_MILLIS = 24 * 3_600_000;

/** No deadline up to this time is examined: it has been, or it preceded an edit or a resumption. */
export const examinedUntil = (schedule: Schedule, health: ScheduleHealth): number =>
  Math.max(health.deadline?.at ?? 0, health.watchedSince, schedule.updatedAt);

/** Examines a deadline once. Returns the beginning of its alert, unless there is none or it is active. */
export function examineDeadline(
  applying: Applying,
  schedule: Schedule,
  deadline: PassedDeadline,
): AlertEvent | null {
  const { state, at: since } = applying;
  const { id, doneBy, paused, timezone } = schedule;
  const health = healthOf(state, id, since);
  const { at } = deadline;
  if (doneBy === undefined || paused || at <= examinedUntil(schedule, health)) return null;
  const isDue = isOwed(state, schedule, { deadline, health });
  const from = isDue ? startOfDay(state, schedule, { deadline, health }) : 0;
  const late = isDue ? lateRun(state, schedule, { ...deadline, from }) : null;
  const deadlineDayFrom = state.featureLevel < SUCCESS_LEVEL ? undefined : from;
  const examined =
    late === null
      ? { from: 0, lateAt: 0, ...health.deadline, at }
      : { at, from: late.from, lateAt: late.at };
  applying.put(SCHEDULE_HEALTH, { ...health, deadline: examined, deadlineDayFrom });
  if (late === null || health.alerts.some(({ kind }) => kind === "done_by")) return null;
  const detail = `not done by ${doneBy} (${timezone}): ${late.why}`;
  return { kind: "done_by", since, detail, schedule: id, state: "firing" };
}

/** Why the alert ends, or null. */
export function deadlineResolution(
  view: ClusterView,
  schedule: Schedule,
  { deadline }: ScheduleHealth,
): string | null {
  if (schedule.doneBy === undefined || deadline === undefined) return "the schedule was changed";
  const { from, lateAt } = deadline;
  const late = runAt(view, schedule, lateAt as UnixMillis);
  const hasTurnedEmpty = late?.isEmpty === true || isFollowedByPoll(view, schedule, late);
  return lastSuccessAt(view, schedule) >= (hasTurnedEmpty ? from : lateAt)
    ? "a run succeeded"
    : null;
}

const lastSuccessAt = (view: ClusterView, schedule: Schedule): number =>
  lastSuccess(view, schedule)?.at ?? 0;

/** A backfill replaces the record of a time, and with it the cause. */
const CALENDAR_CAUSES: readonly string[] = ["time", "needs", "backfill"];

/** The calendar has only the times since the last edit, and records have the earlier ones. */
function isOwed(
  view: ClusterView,
  schedule: Schedule,
  { deadline, health }: { readonly deadline: PassedDeadline; readonly health: ScheduleHealth },
): boolean {
  const { at, from, dueAt } = deadline;
  const since = Math.max(from, health.watchedSince);
  if (dueAt >= since && !runAt(view, schedule, dueAt as UnixMillis)?.isExcepted) return true;
  const recorded = runsBefore(view, schedule, at).find(
    (run) => run.at < since || (CALENDAR_CAUSES.includes(run.cause) && !run.isExcepted),
  );
  return recorded !== undefined && recorded.at >= since;
}

/** The earliest time of a success that counts for this deadline. */
function startOfDay(
  view: ClusterView,
  schedule: Schedule,
  { deadline, health }: { readonly deadline: PassedDeadline; readonly health: ScheduleHealth },
): number {
  const { from: previous, workFrom, dueDateFrom = Infinity } = deadline;
  if (!isPolling(view, schedule)) return previous;
  if (view.featureLevel < SUCCESS_LEVEL) return workFrom;
  const examinedFrom = health.deadline?.at === previous ? health.deadlineDayFrom : undefined;
  const { succeeded } = view.index(SCHEDULED_RUN).of(schedule);
  const wasMet = (succeeded.before(previous) ?? 0) >= (examinedFrom ?? previous - DAY_MILLIS);
  const first = succeeded.after(previous - 1) ?? Infinity;
  const isLateWork =
    !wasMet &&
    first < dueDateFrom &&
    isLateSuccess(view, schedule, { at: first, missedAt: previous });
  return isLateWork ? Math.max(workFrom, first + 1) : workFrom;
}

/** Whether a poll has failed, and a later one has completed. */
const isFollowedByPoll = (
  view: ClusterView,
  schedule: Schedule,
  run: ScheduledRun | undefined,
): boolean =>
  view.featureLevel >= SUCCESS_LEVEL &&
  run !== undefined &&
  hasFailed(run) &&
  run.at < lastPolledAt(view, schedule);

/** The `from` of this deadline is the start of its own day. */
function lateRun(view: ClusterView, schedule: Schedule, deadline: PassedDeadline): Late | null {
  const { from, dueAt } = deadline;
  if (lastSuccessAt(view, schedule) >= deadline.at) return null;
  const polls = isPolling(view, schedule);
  const graceFrom = polls ? deadline.at - POLL_GRACE_MILLIS : deadline.at;
  const run = runsWithWork(view, schedule, deadline.at).find(
    ({ at, state }) => at <= graceFrom || (state !== "running" && state !== "waiting"),
  );
  // A time has no record until it is decided, or if it was missed together with an earlier one.
  const isOpen = !polls || (schedule.lastAt < dueAt && dueAt <= graceFrom);
  if (isOpen && dueAt > (run?.at ?? 0) && !runAt(view, schedule, dueAt as UnixMillis))
    return { from, at: dueAt, why: `the run of ${utcTime(dueAt)} has not started` };
  if (run === undefined || run.at < from)
    return { from, at: from, why: withoutWork(view, schedule, deadline) };
  const why = `the run of ${utcTime(run.at)} ${OUTCOMES[run.state] ?? "did not run"}`;
  return isInTime(view, schedule, { run, from }) ? null : { from, at: run.at, why };
}

const isInTime = (
  view: ClusterView,
  schedule: Schedule,
  { run, from }: { readonly run: ScheduledRun; readonly from: number },
): boolean =>
  isSuccess(run) ||
  (isFollowedByPoll(view, schedule, run) && lastSuccessAt(view, schedule) >= from);

function withoutWork(
  view: ClusterView,
  schedule: Schedule,
  { from, workFrom }: PassedDeadline,
): string {
  const held = view.records(SCHEDULE_HEALTH).get(schedule.id)?.heldWork;
  if (held?.isSuccess === false) return held.detail;
  const why = `no run since ${utcTime(from)} has had anything to do`;
  const followsLateWork = from > workFrom && isPolling(view, schedule);
  return followsLateWork
    ? `${why}; that run counts for the previous deadline, so set a later done_by if it was on time`
    : why;
}

const OUTCOMES: Readonly<Record<string, string>> = {
  running: "is still running",
  waiting: "is still waiting",
  failed: "failed",
  cancelled: "was cancelled",
};
