import type { UnixMillis } from "../../model/ids.ts";
import type { Replica } from "../../replica/replica.ts";
import { dueReminders } from "../../state/alerts/due-reminders.ts";
import { SCHEDULE_HEALTH } from "../../state/alerts/schedule-health.ts";
import type { CommandBody } from "../../state/command.ts";
import { alertChanges } from "../../state/legacy/alerts/alert-changes.ts";
import type { PassedDeadline } from "../../state/legacy/alerts/deadline-alert.ts";
import { recordedTime } from "../../state/runs/recorded-time.ts";
import { SCHEDULE, type Schedule } from "../../state/schedules/schedule.ts";
import { passedDeadline } from "./passed-deadline.ts";

/** The other schedules are reviewed by the next poll. */
const NAMES_MAX = 100;

/** The command that makes apply review the schedules whose alerts are out of date, if any are. */
export function reviewBefore12(replica: Replica): CommandBody | null {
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
  const outdated = replica.view
    .records(SCHEDULE)
    .values()
    .filter(needsReview)
    .take(NAMES_MAX)
    .toArray();
  const names = outdated.map(({ id }) => id);
  const deadlines = outdated.flatMap((schedule) => deadlineOf(schedule) ?? []);
  return names.length === 0 ? null : { kind: "review-alerts", names, deadlines };
}
