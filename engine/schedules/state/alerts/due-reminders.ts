import { utcTime } from "../../../lib/time/local-time.ts";
import { activeMillis } from "../../../state/cluster/pause.ts";
import type { AlertEvent } from "../../model/schedule.ts";
import type { Watched } from "./schedule-health.ts";

/**
 * The active alerts that `remind` sends again at `now`. `keep` has its own daily messages.
 *
 * The interval counts from the start of the oldest alert, and then from the last reminder. An outage
 * of any length therefore causes one reminder. Other messages do not restart the interval, or an
 * alert that comes and goes would silence one that stays.
 *
 * Example, with `remind: 1d`: `failing` begins on Monday at 02:00, and `done_by` at 07:00. Both are
 * repeated on Tuesday at 02:00. After an outage until Friday noon, they are repeated at each noon.
 */
export function dueReminders({ view, schedule, health, now }: Watched): readonly AlertEvent[] {
  const { id, remindMillis } = schedule;
  if (remindMillis === undefined) return [];
  const alerts = health.alerts.filter(({ kind, since }) => kind !== "keep" && since < now);
  const [oldest] = alerts;
  if (oldest === undefined) return [];
  const from = Math.max(oldest.since, health.remindedAt ?? 0);
  if (activeMillis(view, from, now) < remindMillis) return [];
  return alerts.map((alert) => ({
    ...alert,
    schedule: id,
    state: "firing",
    detail: `still active since ${utcTime(alert.since)}: ${alert.detail}`,
  }));
}
