import { formatDuration } from "../../lib/time/format-duration.ts";
import { utcTime } from "../../lib/time/local-time.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { isAboutRemovedField } from "../../model/jobs/removed-fields.ts";
import { activeMillis } from "../../state/cluster/pause.ts";
import type { Job } from "../../state/cluster-state.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { summarize } from "../../state/log-command.ts";
import { PRESENT_TIMES } from "../calendar/moved-times.ts";
import type { Alert, AlertKind } from "../model/schedule.ts";
import {
  DAILY_MILLIS,
  firstDropsSinceEnd,
  leavesGap,
  lostBefore,
  sharesHoliday,
} from "../state/alerts/dropped-times.ts";
import { dueReminders } from "../state/alerts/due-reminders.ts";
import { isBackInStep } from "../state/alerts/overdue-times.ts";
import {
  DAY_MILLIS,
  inLogTime,
  MINUTE_MILLIS,
  type Observations,
  onClocks,
  type Review,
  UNOBSERVED,
} from "../state/alerts/review.ts";
import {
  type Incident,
  SCHEDULE_HEALTH,
  unreportedIncidents,
  unreviewedDrops,
  type Watched,
} from "../state/alerts/schedule-health.ts";
import { firstStartOf, scheduleJobs, submittedWith } from "../state/alerts/schedule-jobs.ts";
import type { AlertChange, AlertReview } from "../state/alerts/set-alerts.ts";
import { countsForNoAlert } from "../state/alerts/watch-schedule.ts";
import { runAt, runsBefore } from "../state/runs/read-runs.ts";
import { SCHEDULED_RUN } from "../state/runs/scheduled-run.ts";
import { examineDeadline, isDeadlineMet, nextDeadline } from "./deadline.ts";
import { reviewStuck } from "./stuck-alert.ts";
import { unrunnableDetail } from "./unrunnable-steps.ts";

/**
 * Decides the alerts of a schedule from the state and the time (ADR-0131).
 *
 * - An alert begins when its condition holds, and ends when it does not.
 * - An incident or a missed deadline begins its alert once, even if it has been made good since.
 * - Apply begins `keep`, in the entry that deletes the data.
 */

/** A store that is nearly full crosses its threshold with every run, which must not repeat the alert. */
const KEEP_ALERT_MILLIS = 7 * 24 * 3_600_000;
/** A review reads every blocked run, so each of them delays the next review by this much. */
const BLOCKED_RUN_MILLIS = 1_000;
/** The times of an hour, at one a second. Any earlier ones have had a message. */
const BRIEF_TIMES_MAX = 3_600;

/** Each returns what is wrong, or undefined. */
const CONDITIONS = {
  no_success_for: noSuccess,
  running_for: runningLong,
} as const;

const [SUCCEEDED, CHANGED] = ["a run succeeded", "the schedule was changed"];

/** Each returns why an active alert ends, or false if it continues. */
const RESOLUTIONS: Readonly<Record<AlertKind, (watched: Review, alert: Alert) => string | false>> =
  {
    missed: afterStart,
    refused: afterStart,
    failing: afterRecovery,
    stuck: (watched, alert) => isBackInStep(watched, alert) && "no run is stuck any more",
    running_for: (watched) => !runningLong(watched) && "no run exceeds running_for any more",
    no_success_for: (watched, { since }) =>
      !noSuccess(watched) &&
      (watched.schedule.updatedAt > since && (watched.health.lastSuccessAt ?? 0) < since
        ? CHANGED
        : SUCCEEDED),
    done_by: (watched) => (watched.schedule.doneBy ? isDeadlineMet(watched) && SUCCEEDED : CHANGED),
    leftovers: (watched, alert) =>
      latest(watched, "succeeded") > incidentAt(watched, alert) &&
      `${SUCCEEDED} without such files`,
    keep: ({ health, now }) =>
      now - (health.keepAtRiskAt ?? 0) >= KEEP_ALERT_MILLIS &&
      "no kept run was at risk or deleted for a week",
  };

/** Null if the stored alerts are current. `clockAt` is the time of the servers' clocks. */
export function reviewSchedule(
  stored: Watched,
  clockAt: UnixMillis,
  observations: Observations = UNOBSERVED,
): AlertReview | null {
  const watched = { ...stored, clockAt, times: PRESENT_TIMES, ...observations };
  const { view, schedule, health } = watched;
  const { deadline, late } = examineDeadline(watched, clockAt) ?? {};
  const examined = { ...watched, health: { ...health, deadline: deadline ?? health.deadline } };
  const changes: AlertChange[] = [];
  const alerts = health.alerts.filter((alert) => {
    const detail = resolution(examined, alert);
    if (detail) changes.push({ kind: alert.kind, state: "resolved", detail, jobId: "" });
    return !detail;
  });
  changes.push(...beginnings(watched, late));
  const { message, stuck } = stuckVerdict(watched, alerts);
  if (message) changes.push({ kind: "stuck", state: "firing", detail: message, jobId: "" });
  const current = alerts.map((one) =>
    stuck && one.kind === "stuck" ? { ...one, detail: stuck.detail } : one,
  );
  const reminders = dueReminders({ ...watched, health: { ...health, alerts: current } });
  // In one entry, a reminder would replace a further message of its kind. The next review sends it.
  if (!reminders.some(({ kind }) => changes.some((one) => one.kind === kind))) {
    for (const { kind, detail } of reminders)
      changes.push({ kind, state: "reminded", detail, jobId: "" });
  }
  const { id: name, revision } = schedule;
  // What needs no message is stored as reviewed too.
  const newCount =
    changes.length + unreportedIncidents(health).length + unreviewedDrops(health).length;
  if (newCount === 0 && !deadline && !stuck && view.records(SCHEDULE_HEALTH).has(name)) return null;
  return { name, revision, reviewedIndex: health.reviewedIndex ?? 0, changes, deadline, stuck };
}

/** No alert changes before this time, unless the schedule, its health or one of its jobs does. */
export function nextReviewAt(stored: Watched, clockAt: UnixMillis = stored.now): number {
  const watched = { ...stored, clockAt, times: PRESENT_TIMES, ...UNOBSERVED };
  const { view, schedule, health, now } = watched;
  const { blocked = [], waiting, noSuccessForMillis, paused, nextAt, lastAt } = schedule;
  const isBusy =
    health.alerts.length + blocked.length + view.scheduledJobs(schedule).unfinished.size > 0 ||
    (!paused && (waiting.length > 0 || lastAt > clockAt + MINUTE_MILLIS));
  if (isBusy && blocked.length <= 1) return now;
  const busyAt = isBusy ? now + blocked.length * BLOCKED_RUN_MILLIS : Infinity;
  if (paused) return busyAt;
  const owedAt = Math.min(nextAt ?? Infinity, firstDropsSinceEnd(watched)[0]?.at ?? Infinity);
  return Math.min(
    busyAt,
    noSuccessForMillis > 0 ? successDueAt(watched) : Infinity,
    nextDeadline(watched),
    owedAt + DAY_MILLIS,
  );
}

function* beginnings(watched: Review, late: string | undefined): Generator<AlertChange> {
  const { health } = watched;
  yield* incidentMessages(watched);
  for (const [kind, find] of Object.entries({ ...CONDITIONS, done_by: () => late })) {
    const detail = health.alerts.some((one) => one.kind === kind) ? undefined : find(watched);
    if (detail) yield { kind: kind as AlertKind, state: "firing", detail, jobId: "" };
  }
}

function* incidentMessages(watched: Review): Generator<AlertChange> {
  for (const incident of unreportedIncidents(watched.health)) {
    const { kind, jobId } = incident;
    const detail = kind === "missed" ? missedDetail(watched, incident) : incident.detail;
    if (detail !== undefined)
      yield { kind, state: "firing", detail, jobId: kind === "leftovers" ? "" : jobId };
  }
}

/** A step that cannot run is the cause of `stuck` until it is corrected, whatever else is overdue. */
function stuckVerdict(watched: Review, alerts: readonly Alert[]): ReturnType<typeof reviewStuck> {
  const active = alerts.find(({ kind }) => kind === "stuck");
  const detail = unrunnableDetail(watched.schedule);
  if (detail === undefined) return reviewStuck(watched, active);
  return detail === active?.detail ? {} : { message: detail };
}

/**
 * A frequent schedule may lose an hour of its times without a message, as in a reboot. If it then
 * loses more, the message names the times of that hour too.
 */
function missedDetail(watched: Review, { at, detail }: Incident): string | undefined {
  const { view, schedule } = watched;
  const [run] = runsBefore(view, schedule, at + 1);
  if (run === undefined) return detail;
  if (!leavesGap(watched, run)) return undefined;
  const earlier = [...lostBefore(watched, run).take(BRIEF_TIMES_MAX)].reverse();
  if (earlier.length === 0) return detail;
  return `${detail}; also without a result: ${summarize(earlier, utcTime)}`;
}

function resolution(watched: Review, alert: Alert): string | false {
  if (alert.kind === "stuck") {
    if (unrunnableDetail(watched.schedule) !== undefined) return false;
    if (isAboutRemovedField(alert.detail)) return CHANGED;
  }
  const outlastsPause = ["running_for", "keep", "leftovers"].includes(alert.kind);
  if (watched.schedule.paused && !outlastsPause) return "the schedule was paused";
  return RESOLUTIONS[alert.kind](watched, alert);
}

/** The time of the latest record of a selection, or 0. Wrong clocks can have started later ones. */
const latest = (
  { view, schedule, clockAt }: Review,
  selection: "started" | "succeeded" | "polled",
): number => {
  const times = view.index(SCHEDULED_RUN).of(schedule)[selection];
  return times.before(Math.max(clockAt + MINUTE_MILLIS, schedule.lastAt + 1)) ?? 0;
};

const incidentAt = ({ health }: Review, { kind, since }: Alert): number =>
  health.incidents?.find((one) => one.kind === kind)?.at ?? since;

function afterStart(watched: Review, alert: Alert): string | false {
  return latest(watched, "started") >= incidentAt(watched, alert) && "a run started";
}

function afterRecovery(watched: Review): string | false {
  if (!watched.schedule.alertFailing) return CHANGED;
  if (watched.health.failedRuns !== undefined) return false;
  const wasEmpty = latest(watched, "polled") > latest(watched, "succeeded");
  return wasEmpty ? "a run completed with nothing to do" : SUCCEEDED;
}

function noSuccess(watched: Review): string | undefined {
  const { view, schedule, health, now } = watched;
  const { noSuccessForMillis: limit, paused } = schedule;
  if (limit === 0 || paused) return undefined;
  const since = successOwedSince(watched);
  if (since > now || activeMillis(view, since, now) < successDueAt(watched) - since)
    return undefined;
  const { lastSuccessAt } = health;
  const last =
    lastSuccessAt === null ? "none is on record" : `the last was at ${utcTime(lastSuccessAt)}`;
  return `no successful run for ${formatDuration(limit)} (${last})`;
}

/**
 * If the period would end before the next time is due, that wait counts as one ordinary interval.
 * On weekdays at 06:00, `26h` thus ends on Monday at 08:00. A period that is shorter than the interval
 * counts from the due time.
 */
function successDueAt(watched: Review): number {
  const { schedule, times, now } = watched;
  const { noSuccessForMillis: limit, when, webhook } = schedule;
  const since = successOwedSince(watched);
  const followsCalendar = when.kind === "cron" && !webhook;
  // The calendar is slow, and cannot bring the end forward.
  if (!followsCalendar || now < since + limit) return since + limit;
  const quietAt = lastEmptyTime(watched, since, since + limit);
  const due = firstDueAfter(watched, onClocks(watched, quietAt));
  if (due === Infinity || inLogTime(watched, due) < since + limit) return since + limit;
  const second = times.next(schedule, due);
  const third = second === Infinity ? Infinity : times.next(schedule, second);
  const interval = Math.min(second - due, third - second || Infinity);
  const rest = limit - (quietAt - since) - interval;
  if (rest > 0) return inLogTime(watched, due) + rest;
  return quietAt > since ? since + limit : inLogTime(watched, due) + limit;
}

/** The last time of a period, if its run was empty and a day without times follows; else `since`. */
function lastEmptyTime(watched: Review, since: number, until: number): number {
  const { view, schedule } = watched;
  const run = runsBefore(view, schedule, onClocks(watched, until)).find((one) => !one.isExcepted);
  const isBeforeGap = run?.isEmpty && firstDueAfter(watched, run.at) - run.at > DAILY_MILLIS;
  return isBeforeGap ? Math.max(since, inLogTime(watched, run.at)) : since;
}

/** Only its record shows that a time was a holiday of a need, or was due before an edit of the times. */
function firstDueAfter(watched: Review, after: number): number {
  const { view, schedule, times } = watched;
  const { all } = view.index(SCHEDULED_RUN).of(schedule);
  let last = after;
  for (let at = all.after(last); at && runAt(view, schedule, at)?.isExcepted; at = all.after(at))
    last = at;
  const since = last > after && sharesHoliday(watched, last) ? last : after;
  const recorded = all.after(since) ?? Infinity;
  if (recorded <= schedule.startsAt) return recorded;
  return times.next(schedule, Math.max(since, schedule.startsAt));
}

/** A one-time schedule owes one success, and none before its time. */
function successOwedSince({ schedule: { when }, health }: Review): number {
  const [successAt, dueAt] = [health.lastSuccessAt ?? 0, when.kind === "at" ? when.at : 0];
  return when.kind === "at" && successAt >= dueAt
    ? Infinity
    : Math.max(successAt, health.watchedSince, dueAt);
}

/** Counted from the start of the run's first job, so time in the queue before it is free. */
function runningLong({ view, schedule, now }: Review): string | undefined {
  const limit = schedule.runningForMillis;
  if (limit === 0) return undefined;
  const live = scheduleJobs(view, schedule).filter(
    (job) => !isJobFinished(job) && !countsForNoAlert(job),
  );
  const isLate = (job: Job): boolean =>
    activeMillis(view, firstStartOf(view, job) ?? now, now) >= limit;
  for (const [id, [job]] of Map.groupBy(live, ({ id, links }) => links?.flow || id)) {
    if (job && submittedWith(view, job).some(isLate))
      return `run ${id} has been running for more than ${formatDuration(limit)}`;
  }
  return undefined;
}
