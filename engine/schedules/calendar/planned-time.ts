import { followsElapsedTime } from "../../calendar/cron-times.ts";
import { reachedAt, wallTime } from "../../calendar/wall-clock.ts";
import { runtimeOffset, zoneRules } from "../../lib/time/zone-rules.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { type Calendar, nextInstant } from "./instants.ts";

/**
 * The leader that planned a schedule's next run may have had other time zone rules than this node.
 * The run stands for a wall time, so each node derives its instant from that (ADR-0105).
 */

type Planned = Calendar & {
  readonly nextAt: UnixMillis | null;
  readonly nextWall?: number | undefined;
  readonly lastAt: UnixMillis;
};

/** By the `except` of a schedule. The leader and every list need this until its first run. */
const searched = new WeakMap<object, { readonly key: string; readonly at: UnixMillis | null }>();

/** The time of a stored schedule's next run. It always follows that of the last one. */
export function undecidedInstant(schedule: Planned): UnixMillis | null {
  const at = plannedInstant(schedule);
  return at === null ? null : afterLast(schedule, at);
}

/** A run that new rules have moved before the last one follows it at once. */
export const afterLast = ({ lastAt }: Pick<Planned, "lastAt">, at: UnixMillis): UnixMillis =>
  at > lastAt ? at : ((lastAt + 1_000) as UnixMillis);

/**
 * The next run as an instant of the calendar. `nextAt` is out of date if it was computed while that
 * instant was being decided, or if the schedule has just inherited its times.
 */
export function plannedInstant(schedule: Planned): UnixMillis | null {
  const { nextAt, nextWall, lastAt, when, timezone, startsAt, except } = schedule;
  if (nextAt === null) return null;
  if (nextAt > lastAt) return movedInstant(schedule, nextAt);
  const isElapsed = when.kind !== "cron" || followsElapsedTime(when.cron);
  const decided = nextWall === undefined || isElapsed ? lastAt : reachedAt(nextWall, timezone);
  const after = (nextAt === lastAt ? decided : Math.max(decided, lastAt)) as UnixMillis;
  const rules = timezone === "UTC" ? "" : zoneRules().version;
  const key = JSON.stringify([after, when, timezone, startsAt, rules]);
  const known = except && searched.get(except);
  if (known?.key === key) return known.at;
  const at = nextInstant(schedule, after);
  if (except !== undefined) searched.set(except, { key, at });
  return at;
}

/** What to store as `nextWall`; undefined if the instant does not depend on any rules. */
export const plannedWall = (
  { when, timezone }: Pick<Calendar, "when" | "timezone">,
  at: number | null,
): number | undefined =>
  at === null || when.kind !== "cron" || timezone === "UTC" ? undefined : wallTime(at, timezone);

function movedInstant(schedule: Planned, nextAt: UnixMillis): UnixMillis | null {
  const { when, timezone, lastAt } = schedule;
  if (when.kind !== "cron" || timezone === "UTC") return nextAt;
  // Earlier feature levels store no wall time, and plan with the runtime's rules.
  const wall = schedule.nextWall ?? nextAt + runtimeOffset(nextAt, timezone);
  if (wallTime(nextAt, timezone) === wall) return nextAt;
  const moved = reachedAt(wall, timezone);
  if (!followsElapsedTime(when.cron)) return moved;
  return nextInstant(schedule, Math.max(lastAt, Math.min(moved, nextAt) - 1) as UnixMillis);
}
