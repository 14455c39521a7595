import { cronExpressions, runsEveryHour } from "../../../lib/time/cron-list.ts";
import type { UnixMillis } from "../../../model/ids.ts";
import type { Applying } from "../../../state/applying.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import type { Timing } from "../../model/schedule.ts";
import type { NeededTime, Schedule } from "../schedule.ts";
import { SCHEDULE } from "../schedule.ts";
import { putRun } from "./put-run.ts";
import { runAt } from "./read-runs.ts";
import type { ScheduledRun } from "./scheduled-run.ts";

/** Other time zone rules give a run another instant, but the same wall time (ADR-0105). */

const QUARTER_HOUR_MILLIS = 900_000;
/** The most by which the offsets of two editions are taken to differ. */
export const SHIFT_MILLIS_MAX = 12 * QUARTER_HOUR_MILLIS;
/** The smallest first. */
const SHIFTS = Array.from(
  { length: (2 * SHIFT_MILLIS_MAX) / QUARTER_HOUR_MILLIS + 1 },
  (_, i) => (i % 2 === 0 ? i / 2 : -(i + 1) / 2) * QUARTER_HOUR_MILLIS,
);

type Stamp = { readonly at: UnixMillis; readonly wallTime: number | undefined };

/** Stores the wall time that the leader has found for a run, unless the run has one. */
export function recordWallTime(applying: Applying, schedule: Schedule, stamp: Stamp): void {
  const { at, wallTime } = stamp;
  if (wallTime === undefined) return;
  const run = runAt(applying.state, schedule, at);
  if (run?.timezone !== schedule.timezone || run.wallTime !== undefined) return;
  putRun(applying, { ...run, wallTime });
}

/** An hourly schedule has two runs with one wall time when the clocks go back. */
export const hasUniqueWallTimes = ({ when }: Pick<Timing, "when">): boolean =>
  when.kind === "cron" && !cronExpressions(when.cron).some(runsEveryHour);

/** The time of the record near `at` that has this wall time; `at` if there is none. */
export function timeOfWall(
  view: ClusterView,
  schedule: Schedule,
  { at, wallTime }: Stamp,
  wallOf = (run: ScheduledRun): number | undefined => run.wallTime,
): UnixMillis {
  if (wallTime === undefined || !hasUniqueWallTimes(schedule)) return at;
  const shift = SHIFTS.find((millis) => {
    const run = runAt(view, schedule, (at + millis) as UnixMillis);
    return run?.timezone === schedule.timezone && wallOf(run) === wallTime;
  });
  return (at + (shift ?? 0)) as UnixMillis;
}

/** A run can begin to wait under one leader, and its need start under another with other rules. */
export function movedNeed(
  view: ClusterView,
  waiting: { readonly schedule: Schedule; readonly at: UnixMillis },
  time: NeededTime,
): NeededTime {
  const run = runAt(view, waiting.schedule, waiting.at);
  const needed = view.records(SCHEDULE).get(time.schedule);
  const { at } = time;
  if (run?.wallTime === undefined || at === null || needed?.timezone !== run.timezone) return time;
  if (runAt(view, needed, at) !== undefined) return time;
  return { ...time, at: timeOfWall(view, needed, { at, wallTime: at + run.wallTime - run.at }) };
}
