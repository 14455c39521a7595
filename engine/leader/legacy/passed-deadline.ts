import { lastInstants, nextInstant, nextInstants } from "../../calendar/instants.ts";
import { instantOf } from "../../calendar/periods.ts";
import { localDate } from "../../lib/time/local-time.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { Timing } from "../../model/schedule.ts";
import type { ScheduleHealth } from "../../state/alerts/schedule-health.ts";
import { examinedUntil, type PassedDeadline } from "../../state/legacy/alerts/deadline-alert.ts";
import type { Schedule } from "../../state/schedules/schedule.ts";

/** So many days have two deadlines, however the clocks change. */
const DAYS_SEEN = 4;
const DAY_MILLIS = 86_400_000;

/** The latest time of a schedule's `done_by`, if it has yet to be examined. */
export function passedDeadline(
  schedule: Schedule,
  health: ScheduleHealth,
  now: UnixMillis,
): PassedDeadline | null {
  const { id: name, doneBy, paused, timezone, startsAt } = schedule;
  if (doneBy === undefined || paused) return null;
  const [hour, minute] = doneBy.split(":").map(Number);
  const daily: Timing = {
    when: { kind: "cron", cron: `${minute} ${hour} * * *` },
    timezone,
    startsAt,
  };
  const next = nextInstant(daily, examinedUntil(schedule, health) as UnixMillis);
  if (next === null || next > now) return null;
  const recent = nextInstants(daily, (now - DAYS_SEEN * DAY_MILLIS) as UnixMillis, DAYS_SEEN + 1);
  const [from = 0, at = next] = recent.filter((one) => one <= now).slice(-2);
  const [last = 0] = lastInstants(schedule, (at - 1) as UnixMillis, 1);
  const dueAt = last >= Math.max(from, startsAt) ? last : 0;
  if (dueAt === 0) return { name, at, from, dueAt, workFrom: from };
  const dueDateFrom = instantOf(`${localDate(dueAt, timezone)} 00:00`, timezone) ?? from;
  return { name, at, from, dueAt, dueDateFrom, workFrom: workFrom(schedule, from, dueDateFrom) };
}

/**
 * The polls of a Friday afternoon are not late on Saturday if Friday's work was found early. But a
 * manual run that loads Monday's late file, before Tuesday's first poll, is not Tuesday's work.
 */
function workFrom(schedule: Schedule, from: number, dueDateFrom: number): number {
  const { startsAt } = schedule;
  // The calendar lacks the times before an edit.
  const first = startsAt < from ? nextInstant(schedule, (from - 1) as UnixMillis) : null;
  return Math.min(first ?? from, dueDateFrom);
}
