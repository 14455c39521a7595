import type { UnixMillis } from "../../../model/ids.ts";
import type { ScheduleQueries } from "../../../state/schedule-queries.ts";
import { lastSuccess } from "../runs/read-runs.ts";
import {
  isUnsuccessfulTime,
  keepingSchedule,
  lastSuccessWithOwnValues,
  ownValuesTest,
} from "./last-runs.ts";
import { newestMembers, successFinder } from "./newest-members.ts";

/** What decides the order in which a full store gives up the kept runs of one source. */
export const runStandings: ScheduleQueries["runStandings"] = (view, source) => {
  const schedule = keepingSchedule(view, source);
  if (schedule === undefined) return null;
  const hasOwnValues = ownValuesTest(view, schedule);
  const successAt = lastSuccess(view, schedule)?.at ?? lastSuccessWithOwnValues(view, schedule);
  // The newest files of a failed run must not outlast those of a success.
  const isNewestSuccess = (at: UnixMillis): boolean =>
    newestMembers(view, schedule).has(at) && successFinder(view, schedule)(at + 1) === at;
  return (at) => ({
    isUnsuccessful: isUnsuccessfulTime(view, schedule, at),
    isLastSuccess: at === successAt || isNewestSuccess(at),
    hasOwnValues: hasOwnValues(at),
  });
};
