import type { UnixMillis } from "../model/ids.ts";
import { alertChanges } from "../state/alerts/alert-changes.ts";
import type { PassedDeadline } from "../state/alerts/deadline-alert.ts";
import { dueReminders } from "../state/alerts/due-reminders.ts";
import { SCHEDULE_HEALTH } from "../state/alerts/schedule-health.ts";
import { recordedTime } from "../state/runs/recorded-time.ts";
import { SCHEDULE, type Schedule } from "../state/schedules/schedule.ts";
import type { Leadership } from "./leadership.ts";
import { passedDeadline } from "./schedules/passed-deadline.ts";

const POLL_MILLIS = 1_000;
/** The other schedules are reviewed by the next poll. */
const NAMES_MAX = 100;

/**
 * Proposes a review of the schedules whose alerts are out of date. It continues without a majority
 * of clocks, because no schedule runs then, which its alerts must report.
 */
export function watchSchedules(leadership: Leadership): void {
  const { replica } = leadership.options;
  const deadlineOf = (schedule: Schedule): PassedDeadline | null => {
    const health = schedule.doneBy && replica.view.records(SCHEDULE_HEALTH).get(schedule.id);
    const passed = health ? passedDeadline(schedule, health, replica.clockTime()) : null;
    if (!passed?.dueAt) return passed;
    return { ...passed, dueAt: recordedTime(replica.view, schedule, passed.dueAt as UnixMillis) };
  };
  const needsReview = (schedule: Schedule): boolean => {
    if (deadlineOf(schedule) !== null) return true;
    const { view } = replica;
    const health = view.records(SCHEDULE_HEALTH).get(schedule.id);
    if (health === undefined) return view.featureLevel >= SCHEDULE_HEALTH.level;
    const watched = { view, schedule, health, now: replica.time() };
    return alertChanges(watched).length > 0 || dueReminders(watched).length > 0;
  };
  leadership.poll(POLL_MILLIS, () => {
    const outdated = replica.view
      .records(SCHEDULE)
      .values()
      .filter(needsReview)
      .take(NAMES_MAX)
      .toArray();
    const names = outdated.map(({ id }) => id);
    const deadlines = outdated.flatMap((schedule) => deadlineOf(schedule) ?? []);
    if (names.length === 0) watchSchedules(leadership);
    else
      leadership.propose({ kind: "review-alerts", names, deadlines }, () =>
        watchSchedules(leadership),
      );
  });
}
