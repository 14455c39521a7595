import { utcTime } from "../../lib/time/local-time.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { type Remark, remark } from "../model/run-remarks.ts";
import { carries } from "./runs/carry.ts";
import {
  hasFailed,
  hasFailedWithWork,
  isPolling,
  lastPolledAt,
  runsWithWork,
} from "./runs/polling.ts";
import { followedTime, isBeforeRecords, lastSuccess, runAt, runsBefore } from "./runs/read-runs.ts";
import { historyOf } from "./runs/run-history.ts";
import { hasStarted, isEarly, isSuccess } from "./runs/run-state.ts";
import { type RunState, SCHEDULED_RUN, type ScheduledRun } from "./runs/scheduled-run.ts";
import { type NeededTime, SCHEDULE, type Schedule } from "./schedule.ts";

/**
 * The run that `needs` follows: the latest one at or before `until` that has the default
 * parameters. `time` is the latest that is known already, such as the leader's from the calendar.
 */
export function neededRun(view: ClusterView, time: NeededTime, until: UnixMillis): NeededTime {
  const needed = view.records(SCHEDULE).get(time.schedule);
  const at = needed && followedTime(view, needed, until);
  return at !== undefined && at > (time.at ?? 0) ? { ...time, at, isExcepted: false } : time;
}

/**
 * The run that decides in place of a poll that was empty, did not start or has been caught up with:
 * the latest with work since the dependent's previous time, or else a success that no run of the
 * dependent has followed.
 *
 * Example: the poll of 05:55 fails, so the report of 06:00 waits. When the poll of 06:05 succeeds, the
 * report follows that one. If it is empty, the report follows the success of 03:00, or is skipped.
 */
export function pastEmptyRuns(
  view: ClusterView,
  time: NeededTime,
  { dependent, at }: { readonly dependent: Schedule; readonly at: UnixMillis },
): NeededTime {
  const needed = view.records(SCHEDULE).get(time.schedule);
  if (needed === undefined || time.at === null || !isPolling(view, needed)) return time;
  const state = neededState(view, needed, time.at);
  const own = runAt(view, needed, time.at);
  const isPassedOver =
    state === "skipped" || state === "missed" || own?.isEmpty || isCaughtUp(view, needed, own);
  const run = isPassedOver
    ? decidingRun(view, { needed, neededAt: time.at }, { dependent, at })
    : undefined;
  return run === undefined ? time : { ...time, at: run.at, isExcepted: false };
}

function decidingRun(
  view: ClusterView,
  { needed, neededAt }: { readonly needed: Schedule; readonly neededAt: UnixMillis },
  { dependent, at }: { readonly dependent: Schedule; readonly at: UnixMillis },
): ScheduledRun | undefined {
  const previousAt = previousTime(view, dependent, at);
  const followedAt =
    ownTimes(view, dependent, at).find((run) => hasStarted(run) || run.state === "waiting")?.at ??
    historyOf(view, dependent)?.unknownUntil ??
    0;
  const last = runsWithWork(view, needed, neededAt).find(
    (run) =>
      run.at <= followedAt ||
      isSuccess(run) ||
      (run.at > previousAt && !isCaughtUp(view, needed, run)),
  );
  if (last !== undefined && last.at > followedAt) return last;
  // If the dependent has a later time by now, that one follows the success that has caught up.
  const hasWaited =
    at >= dependent.lastAt && isCaughtUp(view, needed, runAt(view, needed, neededAt));
  const success = hasWaited ? lastSuccess(view, needed) : undefined;
  return (success?.at ?? 0) > neededAt ? success : undefined;
}

/**
 * The run that decides in place of a needed time that was skipped or missed: the first later one
 * that has succeeded or still can, if it does the same work and is due before the dependent's next time.
 *
 * Example: an hourly load takes 90 minutes at 05:00, so that 06:00 is skipped. The daily report of
 * 06:00 follows the load of 07:00.
 */
export function pastDroppedTime(
  view: ClusterView,
  time: NeededTime,
  { dependent, at }: { readonly dependent: Schedule; readonly at: UnixMillis },
): NeededTime {
  const until = runAt(view, dependent, at)?.followsUntil;
  const needed = view.records(SCHEDULE).get(time.schedule);
  if (until === undefined || needed === undefined || time.at === null || time.isExcepted)
    return time;
  const state = neededState(view, needed, time.at);
  if ((state !== "skipped" && state !== "missed") || isPolling(view, needed)) return time;
  if (isDeliberate(view, needed, time.at)) return time;
  const later = firstPromising(view, needed, time.at);
  const isInTime = later !== null && later < Math.min(until, sameWorkUntil(needed, time.at));
  return isInTime ? { ...time, at: later } : time;
}

/** A later run does the work of the time `at` only if it is due before this time. */
export const sameWorkUntil = (needed: Pick<Schedule, "jobs">, at: number): number =>
  carries(needed) ? Infinity : at + SAME_WORK_MILLIS;

/** Whether a time did not run by its owner's decision, or for lack of work. */
function isDeliberate(view: ClusterView, needed: Schedule, at: UnixMillis): boolean {
  const [run] = runsBefore(view, needed, at + 1);
  if (run === undefined || (run.missed?.until ?? run.at) < at) return false;
  return run.drop === "cancelled" || run.drop === "edited" || !!run.isEmpty || !!run.isExcepted;
}

/** The first time after `after` that has succeeded, is under way, or is yet to be decided. */
function firstPromising(view: ClusterView, needed: Schedule, after: number): UnixMillis | null {
  const { followed } = view.index(SCHEDULED_RUN).of(needed);
  for (let at = followed.after(after); at !== undefined; at = followed.after(at)) {
    const run = runAt(view, needed, at);
    if (run === undefined || isEarly(needed, run)) continue;
    if (isSuccess(run) || run.state === "running" || run.state === "waiting") return at;
  }
  return needed.nextAt && (Math.max(needed.nextAt, needed.lastAt + 1) as UnixMillis);
}

const ownTimes = (view: ClusterView, dependent: Schedule, before: number) =>
  runsBefore(view, dependent, before).filter(({ cause }) => cause !== "manual");

const previousTime = (view: ClusterView, dependent: Schedule, at: number): number =>
  ownTimes(view, dependent, at).next().value?.at ?? dependent.startsAt;

/** Following an older success suits a cursor, but not a poll for the file of each date. */
export function earlierNeeds(
  view: ClusterView,
  dependent: Schedule,
  at: UnixMillis,
): readonly Remark[] {
  return (dependent.needs ?? []).flatMap((schedule) => {
    const latest = neededRun(view, { schedule, at: null, isExcepted: false }, at);
    const followedAt = pastEmptyRuns(view, latest, { dependent, at }).at ?? at;
    const isEarlier = followedAt !== latest.at && followedAt <= previousTime(view, dependent, at);
    return isEarlier ? remark("earlier-need", schedule, utcTime(followedAt)) : [];
  });
}

/** Without a cursor, times that are this far apart can each have work of their own, such as a day's file. */
const SAME_WORK_MILLIS = 12 * 3_600_000;

/** Whether a poll has failed, and a later one has looked for the same work and completed. */
export function isCaughtUp(
  view: ClusterView,
  needed: Schedule,
  run: ScheduledRun | undefined,
): boolean {
  if (run === undefined) return false;
  if (!hasFailed(run) || !isPolling(view, needed)) return false;
  if (lastPolledAt(view, needed) <= run.at) return false;
  if (run.carry !== undefined) return true;
  const nextAt = view.index(SCHEDULED_RUN).of(needed).followed.after(run.at) ?? Infinity;
  if (nextAt - run.at >= SAME_WORK_MILLIS) return false;
  // Empty polls have not delivered what the failed run had found.
  return (lastSuccess(view, needed)?.at ?? 0) > run.at || !hasFailedWithWork(needed, run);
}

/** The state of a scheduled time, also of one without a record of its own. */
export function neededState(view: ClusterView, needed: Schedule, at: UnixMillis): RunState {
  const run = runAt(view, needed, at);
  if (run !== undefined) return isEarly(needed, run) ? "waiting" : run.state;
  if (at > needed.lastAt) return "waiting";
  return isBeforeRecords(view, needed, at) ? "unknown" : "missed";
}
