import { Cron } from "croner";
import { cronExpressions, runsEveryHour } from "../lib/time/cron-list.ts";
import { zoneOffset } from "../lib/time/zone-rules.ts";
import type { UnixMillis } from "../model/ids.ts";
import { occurrences, reachedAt } from "./wall-clock.ts";

/** croner only finds wall times, because its time zones would be those of the runtime. */

/** Caches parsed expressions, because parsing costs as much as finding a time. */
const READ_MAX = 1_024;
const read = new Map<string, Cron>();

/** Caches results, because every poll and list needs that of each schedule that has not run yet. */
const FOUND_MAX = 4_096;
const found = new Map<string, number | null>();

/** The furthest that clocks go back. */
const REPEAT_MILLIS_MAX = 3 * 3_600_000;

/** The next time after `after` of an expression or a list of them; null if there is none. */
export const nextCronTime = (cron: string, timezone: string, after: number): UnixMillis | null =>
  earliest(cronExpressions(cron).map((one) => nextTime(one, timezone, after)));

/** The last times up to and including `until`, newest first. */
export function lastCronTimes(
  { cron, timezone }: { readonly cron: string; readonly timezone: string },
  until: number,
  count: number,
): readonly UnixMillis[] {
  const all = cronExpressions(cron).flatMap((one) => lastTimes(one, { timezone, until, count }));
  return [...new Set(all)].sort((a, b) => b - a).slice(0, count);
}

/** False for a valid expression that names a date which does not exist. */
export const hasMatch = (expression: string): boolean => nextWallTime(expression, 0) !== null;

export const followsElapsedTime = (cron: string): boolean =>
  cronExpressions(cron).every(runsEveryHour);

const instantsOf = (expression: string, wall: number, timezone: string): readonly UnixMillis[] =>
  runsEveryHour(expression) ? occurrences(wall, timezone) : [reachedAt(wall, timezone)];

function nextTime(expression: string, timezone: string, after: number): UnixMillis | null {
  // If the clocks are about to go back, earlier wall times are still to come.
  const offsets = [after, after + REPEAT_MILLIS_MAX].map((at) => zoneOffset(at, timezone));
  let next: UnixMillis | null = null;
  let wall = nextWallTime(expression, after + Math.min(...offsets));
  for (; wall !== null; wall = nextWallTime(expression, wall)) {
    const instants = instantsOf(expression, wall, timezone);
    next = earliest([next, ...instants.filter((at) => at > after)]);
    if (instants[0] !== undefined && instants[0] > after) break;
  }
  return next;
}

type Search = { readonly timezone: string; readonly until: number; readonly count: number };

/** At least the last `count` times, in any order. */
function lastTimes(expression: string, { timezone, until, count }: Search): readonly UnixMillis[] {
  // If the clocks have just gone back, later wall times have already passed.
  const offsets = [until, until - REPEAT_MILLIS_MAX].map((at) => zoneOffset(at, timezone));
  const times = new Set<UnixMillis>();
  let wall = lastWallTime(expression, until + Math.max(...offsets));
  for (; wall !== null; wall = lastWallTime(expression, wall - 1)) {
    const instants = instantsOf(expression, wall, timezone);
    for (const at of instants) if (at <= until) times.add(at);
    const latest = instants.at(-1) ?? Number.POSITIVE_INFINITY;
    if (times.size >= count && [...times].filter((at) => at >= latest).length >= count) break;
  }
  return [...times];
}

function nextWallTime(expression: string, after: number): number | null {
  if (found.size >= FOUND_MAX) found.clear();
  return found.getOrInsertComputed(
    `${expression} ${after}`,
    () => cronOf(expression).nextRun(new Date(after))?.getTime() ?? null,
  );
}

const lastWallTime = (expression: string, until: number): number | null =>
  // croner excludes the given second, so start at the next.
  cronOf(expression)
    .previousRuns(1, new Date(until - (until % 1_000) + 1_000))[0]
    ?.getTime() ?? null;

/** Throws if the expression is invalid. */
export function cronOf(expression: string): Cron {
  if (read.size >= READ_MAX && !read.has(expression)) read.clear();
  return read.getOrInsertComputed(
    expression,
    () => new Cron(expression, { mode: "5-part", utcOffset: 0 }),
  );
}

const earliest = <T extends number>(times: readonly (T | null)[]): T | null =>
  times.reduce<T | null>((min, at) => (at !== null && (min === null || at < min) ? at : min), null);
