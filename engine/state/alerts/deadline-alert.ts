import { utcTime } from "../../lib/local-time.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { AlertEvent } from "../../model/schedule.ts";
import type { Applying } from "../applying.ts";
import type { ClusterView } from "../cluster-state.ts";
import { isPolling, runsWithWork } from "../runs/polling.ts";
import { lastSuccess, runAt, runsBefore } from "../runs/read-runs.ts";
import { isSuccess } from "../runs/run-state.ts";
import type { Schedule } from "../schedules/schedule.ts";
import { healthOf, SCHEDULE_HEALTH, type ScheduleHealth } from "./schedule-health.ts";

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
};

/** A success for `at` or later ends the alert; if that run turns out empty, one from `from` on. */
type Late = { readonly from: number; readonly at: number; readonly why: string };

/** A frequent poll is nearly always under way, and has then had no time to turn out empty. */
const POLL_GRACE_MILLIS = 60_000;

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
  const late = isOwed(state, schedule, { deadline, health })
    ? lateRun(state, schedule, deadline)
    : null;
  const examined =
    late === null
      ? { from: 0, lateAt: 0, ...health.deadline, at }
      : { at, from: late.from, lateAt: late.at };
  applying.put(SCHEDULE_HEALTH, { ...health, deadline: examined });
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
  const hasTurnedEmpty = runAt(view, schedule, lateAt as UnixMillis)?.isEmpty === true;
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

function lateRun(view: ClusterView, schedule: Schedule, deadline: PassedDeadline): Late | null {
  const { dueAt } = deadline;
  if (lastSuccessAt(view, schedule) >= deadline.at) return null;
  const polls = isPolling(view, schedule);
  const from = polls ? deadline.workFrom : deadline.from;
  const graceFrom = polls ? deadline.at - POLL_GRACE_MILLIS : deadline.at;
  const run = runsWithWork(view, schedule, deadline.at).find(
    ({ at, state }) => at <= graceFrom || (state !== "running" && state !== "waiting"),
  );
  // A time has no record until it is decided, or if it was missed together with an earlier one.
  const isOpen = !polls || (schedule.lastAt < dueAt && dueAt <= graceFrom);
  if (isOpen && dueAt > (run?.at ?? 0) && !runAt(view, schedule, dueAt as UnixMillis))
    return { from, at: dueAt, why: `the run of ${utcTime(dueAt)} has not started` };
  if (run === undefined || run.at < from)
    return { from, at: from, why: `no run since ${utcTime(from)} has had anything to do` };
  const why = `the run of ${utcTime(run.at)} ${OUTCOMES[run.state] ?? "did not run"}`;
  return isSuccess(run) ? null : { from, at: run.at, why };
}

const OUTCOMES: Readonly<Record<string, string>> = {
  running: "is still running",
  waiting: "is still waiting",
  failed: "failed",
  cancelled: "was cancelled",
};
