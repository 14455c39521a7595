import type { UnixMillis } from "../../model/ids.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { isExcepted } from "../calendar/instants.ts";
import { latestTime, periodOf, unitOf } from "../calendar/moved-times.ts";
import { followedTime } from "../state/runs/read-runs.ts";
import { recordedTime } from "../state/runs/recorded-time.ts";
import { historyOf } from "../state/runs/run-history.ts";
import { type NeededTime, SCHEDULE, type Schedule } from "../state/schedule.ts";

/** The latest time of each needed schedule at or before `instant`. */
export const neededTimes = (
  view: ClusterView,
  { needs = [] }: Schedule,
  instant: UnixMillis,
): readonly NeededTime[] =>
  needs.map((schedule) => {
    const needed = view.records(SCHEDULE).get(schedule);
    const at = needed && neededTime(view, needed, instant);
    return needed === undefined || at === undefined
      ? { schedule, at: null, isExcepted: false }
      : { schedule, at: recordedTime(view, needed, at), isExcepted: isExcepted(needed, at) };
  });

function neededTime(
  view: ClusterView,
  needed: Schedule,
  instant: UnixMillis,
): UnixMillis | undefined {
  const at = latestTime({ ...needed, except: undefined }, instant);
  if (at === undefined) return undefined;
  const isOwn = needed.when.kind === "every" ? at > needed.startsAt : at >= needed.startsAt;
  if (isOwn || isGap(view, needed, at)) return at;
  // Only records show the times of earlier definitions. An evicted one is unknown, and not absent.
  const { unknownUntil = 0, expiredTimezones = [] } = historyOf(view, needed) ?? {};
  return expiredTimezones.length > 0 ? (Math.min(at, unknownUntil) as UnixMillis) : undefined;
}

/**
 * A time from before the times were set counts only if its date had no run, because it is excepted
 * or the schedule was removed. The run of an earlier date must not be taken for it.
 */
function isGap(view: ClusterView, needed: Schedule, at: UnixMillis): boolean {
  const latest = followedTime(view, needed, at);
  if (latest === undefined) return false;
  if (isExcepted(needed, at)) return true;
  const unit = at <= needed.lastAt ? unitOf(needed, at) : undefined;
  return unit !== undefined && latest < periodOf({ at, timezone: needed.timezone }, unit).from;
}
