import { utcTime } from "../../../lib/time/local-time.ts";
import { type Remark, remark } from "../../../model/notes/run-remarks.ts";
import type { ClusterView } from "../../cluster-state.ts";
import { hasFailed, isPolling } from "../../runs/polling.ts";
import { lastSuccess, runAt, runsBefore } from "../../runs/read-runs.ts";
import type { NeedsStatus } from "../../schedules/needs-status.ts";
import { SCHEDULE, type Schedule } from "../../schedules/schedule.ts";

/** After an excepted date, work may wait for a long weekend, but not for the next weekly run. */
const HOLIDAY_WAIT_MILLIS = 6 * 24 * 3_600_000;

/** The work that waits because a run is skipped for one of its needs. Quiet polls alone leave none. */
export function skipRemark(
  view: ClusterView,
  dependent: Schedule,
  { needed, excuse }: NeedsStatus,
): Remark | undefined {
  const needs = (dependent.needs ?? []).flatMap((name) => view.records(SCHEDULE).get(name) ?? []);
  const cause = needs.find(({ id }) => id === needed?.schedule);
  if (cause === undefined) return undefined;
  if (excuse?.isExcepted && !losesOtherDays(view, dependent, cause)) return undefined;
  if (excuse?.isExcepted || !isPolling(view, cause)) return remark("absent-need", cause.id);
  const doneAt = lastSuccess(view, dependent)?.at ?? 0;
  const hasNewWork = (one: Schedule): boolean => {
    // The skip does not wait for the other needs, but only a poll can still turn out empty.
    const [latest] = isPolling(view, one) ? [] : runsBefore(view, one);
    return ((latest?.state === "running" ? latest : lastSuccess(view, one))?.at ?? 0) > doneAt;
  };
  const busy = needs.find((one) => one !== cause && hasNewWork(one));
  if (busy) return remark("quiet-need", cause.id, busy.id);
  // Without a cursor, each time may have had work of its own, such as the file of its hour.
  const run = needed?.at ? runAt(view, cause, needed.at) : undefined;
  const mayLackWork = run !== undefined && hasFailed(run) && run.carry === undefined;
  return mayLackWork ? remark("failed-need", cause.id, utcTime(run.at)) : undefined;
}

/** Whether the need has work that the dependent will not follow within a few days. */
function losesOtherDays(view: ClusterView, dependent: Schedule, need: Schedule): boolean {
  const isRare = (dependent.nextAt ?? Infinity) - dependent.lastAt > HOLIDAY_WAIT_MILLIS;
  return isRare && (lastSuccess(view, need)?.at ?? 0) > (lastSuccess(view, dependent)?.at ?? 0);
}
