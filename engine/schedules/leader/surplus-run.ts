import type { UnixMillis } from "../../model/ids.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { LATE_MILLIS_MAX } from "../model/schedule.ts";
import { isAwaited, keepsAll } from "../state/deferred-times.ts";
import { statusOfEachNeed } from "../state/needs-status.ts";
import { followsRepair } from "../state/overlap-policy.ts";
import { runAt, runsBefore } from "../state/runs/read-runs.ts";
import { isByCalendar } from "../state/runs/run-state.ts";
import type { Schedule } from "../state/schedule.ts";

/**
 * Whether `catch_up` drops a run whose needs have now succeeded, as `surplusTimes` does for the queue.
 * A repair is a request for its date, and a later run whose need has failed cannot take its place.
 */
export function isSurplusRun(
  view: ClusterView,
  schedule: Schedule,
  { at, now }: { readonly at: UnixMillis; readonly now: number },
): boolean {
  const { catchUpMax, overlap, blocked = [] } = schedule;
  const { state, isDeferred } = runAt(view, schedule, at) ?? {};
  if (!isDeferred || keepsAll(schedule) || (overlap === "queue" && catchUpMax === 1)) return false;
  if (state !== "waiting" || followsRepair(view, schedule, at)) return false;
  if (catchUpMax === 0) return now - at > LATE_MILLIS_MAX + schedule.jitterMillis;
  const mayStart = (time: UnixMillis): boolean => {
    const other = blocked.find((one) => one.at === time);
    const kind = other && statusOfEachNeed(view, schedule, other)[0]?.kind;
    return kind !== "stuck" && kind !== "skipped";
  };
  const later = runsBefore(view, schedule, schedule.lastAt + 1)
    .take(catchUpMax + blocked.length)
    .filter(
      (one) => one.at > at && isByCalendar(one) && !one.drop && !one.isEmpty && mayStart(one.at),
    );
  return later.toArray().length >= catchUpMax && !isAwaited(view, schedule, at);
}
