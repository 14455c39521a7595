import { isExcepted, lastInstants } from "../../calendar/instants.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { type NeededTime, SCHEDULE, type Schedule } from "../../state/schedules/schedule.ts";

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
