import { zoneOffset } from "../lib/time/zone-rules.ts";
import type { UnixMillis } from "../model/ids.ts";

/** A wall time is what the clocks of a zone show, as the Unix milliseconds of that time in UTC. */

/** More than any offset, and less than half the time between two changes of a zone's clocks. */
const DAY_MILLIS = 86_400_000;

export const wallTime = (at: number, timezone: string): number => at + zoneOffset(at, timezone);

/** When the clocks show a wall time, earliest first: never if it is skipped, twice if it repeats. */
export function occurrences(wall: number, timezone: string): readonly UnixMillis[] {
  const before = (wall - zoneOffset(wall - DAY_MILLIS, timezone)) as UnixMillis;
  const after = (wall - zoneOffset(wall + DAY_MILLIS, timezone)) as UnixMillis;
  if (before === after) return [before];
  return [before, after].filter((at) => wallTime(at, timezone) === wall);
}

/** When the clocks reach a wall time: its first occurrence, or the end of the gap that skips it. */
export function reachedAt(wall: number, timezone: string): UnixMillis {
  const [first] = occurrences(wall, timezone);
  if (first !== undefined) return first;
  let [early, late] = [wall - DAY_MILLIS, wall + DAY_MILLIS];
  while (late - early > 1) {
    const middle = Math.floor((early + late) / 2);
    if (wallTime(middle, timezone) < wall) early = middle;
    else late = middle;
  }
  return late as UnixMillis;
}
