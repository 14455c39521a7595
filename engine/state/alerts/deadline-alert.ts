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
};

/** The run that is late. A success for its time or a later one ends the alert. */
type Late = { readonly at: number; readonly why: string };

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
  const { at, from } = deadline;
  if (doneBy === undefined || paused || at <= examinedUntil(schedule, health)) return null;
  const late = isOwed(state, schedule, { deadline, health })
    ? lateRun(state, schedule, deadline)
    : null;
  const examined =
    late === null ? { from: 0, lateAt: 0, ...health.deadline, at } : { at, from, lateAt: late.at };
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
  const successAt = lastSuccess(view, schedule)?.at ?? 0;
  const hasTurnedEmpty = runAt(view, schedule, lateAt as UnixMillis)?.isEmpty === true;
  return successAt >= (hasTurnedEmpty ? from : lateAt) ? "a run succeeded" : null;
}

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
    (run) => run.at < since || ((run.cause === "time" || run.cause === "needs") && !run.isExcepted),
  );
  return recorded !== undefined && recorded.at >= since;
}

function lateRun(view: ClusterView, schedule: Schedule, deadline: PassedDeadline): Late | null {
  const { from, dueAt } = deadline;
  const polls = isPolling(view, schedule);
  const graceFrom = polls ? deadline.at - POLL_GRACE_MILLIS : deadline.at;
  if ((lastSuccess(view, schedule)?.at ?? 0) >= deadline.at) return null;
  if (dueAt > schedule.lastAt && dueAt <= graceFrom && !runAt(view, schedule, dueAt as UnixMillis))
    return { at: dueAt, why: `the run of ${utcTime(dueAt)} has not started` };
  const run = runsWithWork(view, schedule, deadline.at).find(
    ({ at, state }) => at <= graceFrom || (state !== "running" && state !== "waiting"),
  );
  if (run === undefined || run.at < from)
    return {
      at: from,
      why: `no run since ${utcTime(from)} has ${polls ? "had anything to do" : "started"}`,
    };
  if (isSuccess(run)) return null;
  return {
    at: run.at,
    why: `the run of ${utcTime(run.at)} ${OUTCOMES[run.state] ?? "did not run"}`,
  };
}

const OUTCOMES: Readonly<Record<string, string>> = {
  running: "is still running",
  waiting: "is still waiting",
  failed: "failed",
  cancelled: "was cancelled",
};
