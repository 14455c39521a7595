import { utcTime } from "../../../lib/time/local-time.ts";
import type { UnixMillis } from "../../../model/ids.ts";
import { runAt, runsBefore } from "../runs/read-runs.ts";
import { obstacleOf } from "../runs/run-outcome.ts";
import { dropOf, hasResult } from "../runs/run-state.ts";
import { blankRun, SCHEDULED_RUN, type ScheduledRun } from "../runs/scheduled-run.ts";
import type { OwedTime } from "./owed-times.ts";
import {
  DAY_MILLIS,
  distanceOf,
  HOUR_MILLIS,
  inLogTime,
  isFrequent,
  isLeftToLimit,
  MINUTE_MILLIS,
  onClocks,
  type Review,
  waitedMillis,
} from "./review.ts";
import { namedUntil, unreviewedDrops } from "./schedule-health.ts";

/** The times that were skipped, missed or replaced, and that are overdue. */

/** On the day on which the clocks go back, daily times are this far apart. */
export const DAILY_MILLIS = 25 * HOUR_MILLIS;

/** The drops since the last review that need a message, even if a result has followed. */
export function* newlyDropped(review: Review): Generator<OwedTime> {
  const { view, schedule, health } = review;
  for (const { at } of unreviewedDrops(health)) {
    const run = runAt(view, schedule, at) ?? evictedDrop(review, at);
    if (at <= schedule.lastAt && isOverdueAtOnce(review, run)) yield owedTime(review, run);
  }
}

/** The runs that catch up after an outage can evict a record before the leader has reviewed it. */
const evictedDrop = ({ schedule }: Review, at: UnixMillis): ScheduledRun => ({
  ...blankRun(schedule, at),
  state: "skipped",
  drop: "skipped",
  detail: "the reason is no longer stored",
});

/** The newest drop, if it is overdue and no later result has made up for it. */
export function lastOverdueDrop(review: Review): OwedTime | undefined {
  const { view, schedule } = review;
  const at = view
    .index(SCHEDULED_RUN)
    .of(schedule)
    .dropped.before(schedule.lastAt + 1);
  const run = at && at > (lastResult(review)?.at ?? 0) && runAt(view, schedule, at);
  return run && isOverdueAtOnce(review, run) ? owedTime(review, run) : undefined;
}

/** Of a frequent schedule: the first drop after which no run has ended for a day. */
export function* droppedForDay(review: Review): Generator<OwedTime> {
  for (const run of firstDropsSinceEnd(review)) {
    if (waitedMillis(review, inLogTime(review, run.at)) >= DAY_MILLIS)
      yield owedTime(review, run, ", and no run has ended since");
  }
}

/** The first of all, and the first since `namedUntil`. None if `no_success_for` has set another grace. */
export function firstDropsSinceEnd(
  review: Review,
  selection: "dropped" | "missed" = "dropped",
): readonly ScheduledRun[] {
  const { view, schedule, health } = review;
  const times = view.index(SCHEDULED_RUN).of(schedule)[selection];
  if (times.size === 0 || schedule.noSuccessForMillis > 0) return [];
  const { at: resultAt = 0, finishedAt } = lastResult(review) ?? {};
  const endedAt = onClocks(review, Math.max(finishedAt ?? 0, health.watchedSince));
  const since = Math.max(resultAt, endedAt);
  const firsts = new Set(
    [since, Math.max(since, namedUntil(health) - 1)].map((at) => times.after(at)),
  );
  return [...firsts].flatMap(
    (at) => (at && at <= schedule.lastAt && runAt(view, schedule, at)) || [],
  );
}

/** The latest time that has a result. A run that wrong clocks have started early does not count. */
export function lastResult({ view, schedule, clockAt }: Review): ScheduledRun | undefined {
  const { withResult } = view.index(SCHEDULED_RUN).of(schedule);
  const at = withResult.before(Math.max(clockAt + MINUTE_MILLIS, schedule.lastAt + 1));
  return at && runAt(view, schedule, at);
}

/**
 * Whether the times that an outage or absence has cost, up to `last`, span over an hour until the
 * next time can start. That is always so for a time that is not frequent.
 *
 * Example: a schedule of every minute may lose 60 times in a row, and an hourly one a single time.
 */
export function leavesGap(review: Review, last: ScheduledRun): boolean {
  const { schedule, times, clockAt } = review;
  const next = times.next(schedule, last.missed?.until ?? last.at);
  const since = Math.max(next, clockAt) - HOUR_MILLIS;
  return last.at < since || lostBefore(review, last).some((at) => at < since);
}

/** The times that outages and absences have cost directly before this one, newest first. */
export function* lostBefore({ view, schedule }: Review, { at }: ScheduledRun): Generator<number> {
  for (const run of runsBefore(view, schedule, at)) {
    if (run.drop !== "outage" && run.drop !== "absence") return;
    yield run.at;
  }
}

function isOverdueAtOnce(review: Review, run: ScheduledRun): boolean {
  const drop = dropOf(run);
  if (drop === "absence") return leavesGap(review, run);
  const { at } = run;
  if ((drop !== "skipped" && drop !== "replaced") || isLeftToLimit(review, at)) return false;
  if (run.isExcepted) return !sharesHoliday(review, at);
  return !isFrequent(review, at) || (drop === "replaced" && followsReplacedRun(review, at));
}

/** The holiday of a need is also one of a daily schedule that depends on it. */
export const sharesHoliday = (review: Review, at: number): boolean =>
  review.schedule.inheritsTimes === true || distanceOf(review, at) <= DAILY_MILLIS;

function followsReplacedRun({ view, schedule }: Review, at: number): boolean {
  const decisive = runsBefore(view, schedule, at).find(
    (run) => hasResult(run) || dropOf(run) === "replaced",
  );
  return decisive !== undefined && !hasResult(decisive);
}

function owedTime({ schedule: { id } }: Review, run: ScheduledRun, more = ""): OwedTime {
  const { at, state, detail = "", isExcepted } = run;
  const time = utcTime(at);
  // The detail is the id of a job, or a reason.
  const reason = detail.includes(" ") ? detail : `job ${detail} was still active`;
  const fate = state === "cancelled" ? "replaced before it had finished" : `${state}: ${reason}`;
  const backfill = `nl schedule backfill ${id} --from ${time} --to ${time}`;
  const remedy =
    isExcepted || run.remarks?.[0]?.kind === "absent-need"
      ? `to run it without its needs: ${backfill} --ignore-needs`
      : `to run it: ${backfill}`;
  const intended = isExcepted ? `; to skip such dates on purpose, add them to except of ${id}` : "";
  return {
    at,
    kind: "record",
    lackedNeed: state === "skipped" && obstacleOf(run) !== undefined,
    detail: `the run of ${time} was ${fate}${more}; ${remedy}${intended}`,
  };
}
