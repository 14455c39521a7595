import type { Alert } from "../../../model/schedule.ts";
import type { ScheduleHealth, Watched } from "../../alerts/schedule-health.ts";
import { activeMillis } from "../../cluster/pause.ts";

/** When the work that `held-work.ts` has recorded raises `stuck`. */

const HELD_MILLIS_MAX = 24 * 3_600_000;
/** The next run of a daily schedule is under way when the day ends, and may deliver the work. */
const GRACE_MILLIS = 3_600_000;

/** The text of the alert, or null if none is due. */
export function heldForLong({ view, schedule, health, now }: Watched): string | null {
  const { heldWork, watchedSince } = health;
  if (heldWork === undefined || schedule.paused) return null;
  // The owner has chosen how long the schedule may be without a success.
  if (!heldWork.isSuccess && schedule.noSuccessForMillis > 0) return null;
  const isUnderWay =
    view.scheduledJobs(schedule).unfinished.size > 0 ||
    schedule.blocked !== undefined ||
    (schedule.nextAt ?? Infinity) <= now;
  const limit =
    HELD_MILLIS_MAX + (isUnderWay && heldAlert(health) === undefined ? GRACE_MILLIS : 0);
  return activeMillis(view, Math.max(heldWork.since, watchedSince), now) < limit
    ? null
    : heldWork.detail;
}

/** `stuck` has other causes too. The stored text is not changed while its alert is active. */
export const heldAlert = ({ alerts, heldWork }: ScheduleHealth): Alert | undefined =>
  alerts.find(({ kind, detail }) => kind === "stuck" && detail === heldWork?.detail);
