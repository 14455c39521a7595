import { EARLY_RUNS_LEVEL } from "../../model/feature-level.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { countInstants, extendedTo, nextInstant } from "../calendar/instants.ts";
import { plannedWall } from "../calendar/planned-time.ts";
import { LATE_MILLIS_MAX } from "../model/schedule.ts";
import { dueSince, SCHEDULE_HEALTH } from "../state/alerts/schedule-health.ts";
import type { RewindSchedule } from "../state/rewind-schedule.ts";
import { runsBefore } from "../state/runs/read-runs.ts";
import { historyOf } from "../state/runs/run-history.ts";
import type { Schedule } from "../state/schedule.ts";

/** A clock that takes local time for UTC is wrong by less than this. */
const ZONE_ERROR_MILLIS = 26 * 3_600_000;

/**
 * Null unless the schedule's last decided time or resumption is over a minute ahead of the clocks.
 *
 * The clocks may also be wrong now, as after a dead battery. So the schedule returns neither to times
 * whose records are deleted, which could run twice, nor to long before its times were set, from where
 * `catch_up` would start years of runs. The alert `stuck` reports those cases.
 */
export function planRewind(
  view: ClusterView,
  schedule: Schedule,
  clockAt: UnixMillis,
): RewindSchedule | null {
  const { id: name, revision, lastAt, paused, when } = schedule;
  const health = view.featureLevel >= EARLY_RUNS_LEVEL && view.records(SCHEDULE_HEALTH).get(name);
  const latestAt = Math.max(lastAt, health ? dueSince(health) : 0);
  if (latestAt <= clockAt + LATE_MILLIS_MAX || paused) return null;
  if (clockAt < schedule.startsAt - ZONE_ERROR_MILLIS) return null;
  const to = Math.max(clockAt, historyOf(view, schedule)?.unknownUntil ?? 0) as UnixMillis;
  if (latestAt <= to) return null;
  const origin = when.kind === "every" ? extendedTo(schedule, to).startsAt : to;
  const startsAt = Math.min(schedule.startsAt, origin) as UnixMillis;
  const nextAt = nextInstant({ ...schedule, startsAt }, to) ?? undefined;
  const [last] = runsBefore(view, schedule, to + 1);
  const missedCount = last?.missed
    ? countInstants(last.missed.calendar, last.at, (to + 1) as UnixMillis)
    : 0;
  const times = { to, startsAt, nextAt, nextWall: plannedWall(schedule, nextAt ?? null) };
  return { kind: "rewind-schedule", name, revision, lastAt, ...times, missedCount };
}
