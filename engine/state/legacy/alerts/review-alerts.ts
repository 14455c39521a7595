import { OUTCOMES_LEVEL, PIPELINES_LEVEL } from "../../../model/feature-level.ts";
import { dueReminders } from "../../alerts/due-reminders.ts";
import { healthOf, SCHEDULE_HEALTH } from "../../alerts/schedule-health.ts";
import type { Applying } from "../../applying.ts";
import type { Outcome } from "../../command.ts";
import { type LogCommand, summarize } from "../../log-command.ts";
import { addAlertNotifications } from "../../notifications/add-notifications.ts";
import { SCHEDULE, type Schedule } from "../../schedules/schedule.ts";
import { alertChanges } from "./alert-changes.ts";
import { changeAlert } from "./change-alert.ts";
import { examineDeadline, type PassedDeadline } from "./deadline-alert.ts";

type ReviewAlerts = {
  readonly kind: "review-alerts";
  readonly names: readonly string[];
  readonly deadlines?: readonly PassedDeadline[];
};

export const REVIEW_ALERTS: LogCommand<ReviewAlerts, "reviewAlerts"> = {
  kind: "review-alerts",
  level: PIPELINES_LEVEL,
  encode: ({ names, deadlines = [] }) => ({ names: [...names], deadlines: [...deadlines] }),
  decode: ({ names, deadlines }) => ({
    kind: "review-alerts",
    names,
    ...(deadlines.length > 0 && { deadlines }),
  }),
  describe: ({ names }) => `review the alerts of schedules ${summarize(names, String)}`,
  apply: applyReviewAlerts,
};

function applyReviewAlerts(applying: Applying, { names, deadlines }: ReviewAlerts): Outcome {
  // The level has risen since it was proposed.
  if (applying.state.featureLevel >= OUTCOMES_LEVEL) return applying.done(true);
  for (const name of names) {
    const schedule = applying.state.records(SCHEDULE).get(name);
    if (schedule === undefined) continue;
    reviewAlerts(applying, schedule);
    const deadline = deadlines?.find((one) => one.name === name);
    const event = deadline && examineDeadline(applying, schedule, deadline);
    if (event) changeAlert(applying, schedule, event);
    sendReminders(applying, schedule);
  }
  return applying.done();
}

function sendReminders(applying: Applying, schedule: Schedule): void {
  const { state: view, at: now } = applying;
  const health = healthOf(view, schedule.id, now);
  const reminders = dueReminders({ view, schedule, health, now });
  if (reminders.length > 0) applying.put(SCHEDULE_HEALTH, { ...health, remindedAt: now });
  for (const reminder of reminders) addAlertNotifications(applying, schedule, reminder);
}

/** Begins and ends the alerts of a schedule as of this entry. */
export function reviewAlerts(applying: Applying, schedule: Schedule): void {
  const { state: view, at: now } = applying;
  const health = healthOf(view, schedule.id, now);
  if (!view.records(SCHEDULE_HEALTH).has(schedule.id)) applying.put(SCHEDULE_HEALTH, health);
  for (const event of alertChanges({ view, schedule, health, now })) {
    changeAlert(applying, schedule, event);
  }
}
