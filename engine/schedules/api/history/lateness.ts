import { activeMillis } from "../../../state/cluster/pause.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { undecidedInstant } from "../../calendar/planned-time.ts";
import type { Schedule } from "../../state/schedule.ts";

const LONG_WAIT_MILLIS = 5 * 60_000;
/** Shorter delays of a job or a schedule are not reported. */
export const OVERDUE_MILLIS = 60_000;
/** The usual duration comes from the newest completed runs, and is unknown if there are too few. */
export const USUAL_RUNS = { min: 3, max: 20 } as const;

export const isLongWait = (view: ClusterView, since: number, now: number): boolean =>
  activeMillis(view, since, now) > LONG_WAIT_MILLIS;

export const isLongRun = (millis: number, usualMillis: number): boolean =>
  millis > usualMillis + Math.max(usualMillis, OVERDUE_MILLIS);

/** The time of a run that should have started; null if there is none. */
export function overdueTime(view: ClusterView, schedule: Schedule, now: number): number | null {
  const at = schedule.paused ? null : undecidedInstant(schedule);
  if (at === null) return null;
  return activeMillis(view, at, now) < schedule.jitterMillis + OVERDUE_MILLIS ? null : at;
}
