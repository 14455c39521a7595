import type { AlertEvent } from "../../../model/schedule.ts";
import { healthOf, SCHEDULE_HEALTH } from "../../alerts/schedule-health.ts";
import type { Applying } from "../../applying.ts";
import type { Job } from "../../cluster-state.ts";
import { addAlertNotifications } from "../../notifications/add-notifications.ts";
import type { Schedule } from "../../schedules/schedule.ts";

/** `cause` is the job whose end began or ended the alert `failing`. */
type AlertChange = AlertEvent & { readonly cause?: Job };

/** The change and its notifications are in one entry, so a new leader sees both or neither. */
export function changeAlert(applying: Applying, schedule: Schedule, event: AlertChange): void {
  const { kind, since, detail } = event;
  const health = healthOf(applying.state, schedule.id, applying.at);
  const others = health.alerts.filter((alert) => alert.kind !== kind);
  const alerts = event.state === "firing" ? [...others, { kind, since, detail }] : others;
  applying.put(SCHEDULE_HEALTH, { ...health, alerts });
  addAlertNotifications(applying, schedule, event);
}
