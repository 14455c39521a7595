import type { KilledProcesses } from "../../../proto/gen/nl/v1/history.ts";
import { isAboutKilled, remarkText } from "../../model/notes/run-remarks.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { runAt } from "../../state/runs/read-runs.ts";
import { SCHEDULED_RUN } from "../../state/runs/scheduled-run.ts";
import type { Schedule } from "../../state/schedules/schedule.ts";
import { DAY_MILLIS } from "./period.ts";

/** Limit on the records with other remarks that are passed over. */
const RECORDS_MAX = 50;

/** The latest run with a killed background process, until it is a day old and another has completed. */
export function killedProcesses(
  view: ClusterView,
  schedule: Schedule,
  now: number,
): KilledProcesses | undefined {
  const { withRemarks, polled } = view.index(SCHEDULED_RUN).of(schedule);
  const since = Math.min(now - DAY_MILLIS, polled.before(Number.POSITIVE_INFINITY) ?? 0);
  let at = withRemarks.before(Number.POSITIVE_INFINITY);
  for (let count = 0; at && at >= since && count < RECORDS_MAX; count++) {
    const remark = runAt(view, schedule, at)?.remarks?.find(isAboutKilled);
    if (remark)
      return { schedule: schedule.id, at, message: remarkText(schedule.id, remark).message };
    at = withRemarks.before(at);
  }
  return undefined;
}
