import { isExcepted, lastInstants } from "../../calendar/instants.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { WAITING_MAX } from "../../state/schedules/fire-schedule.ts";
import { needsReview } from "../../state/schedules/needs-status.ts";
import { type NeededTime, SCHEDULE, type Schedule } from "../../state/schedules/schedule.ts";
import type { NextFiring } from "./next-firing.ts";

/** The latest time of each needed schedule at or before `instant`. */
export const neededTimes = (
  view: ClusterView,
  { needs = [] }: Schedule,
  instant: UnixMillis,
): readonly NeededTime[] =>
  needs.map((schedule) => {
    const needed = view.records(SCHEDULE).get(schedule);
    const [at] = needed ? lastInstants({ ...needed, except: undefined }, instant, 1) : [];
    // A cron expression also matches times from before it was set.
    return needed === undefined || at === undefined || at < needed.startsAt
      ? { schedule, at: null, isExcepted: false }
      : { schedule, at, isExcepted: isExcepted(needed, at) };
  });

/** The oldest blocked run that must be started, skipped or reported, if any. */
export function nextReview(view: ClusterView, schedule: Schedule): NextFiring | null {
  // A run that is released into a full queue would be skipped.
  if (schedule.paused || schedule.waiting.length >= WAITING_MAX) return null;
  const run = schedule.blocked?.find((one) => needsReview(view, schedule, one));
  if (run === undefined) return null;
  const instant = { instant: run.at, nextAt: null, missedAt: null };
  return { kind: "fire", starts: true, cause: "needs", ...instant };
}
