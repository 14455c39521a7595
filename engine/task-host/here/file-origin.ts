import type { Stats } from "node:fs";
import type { AttemptPeriod } from "../../platform/task-host.ts";

/**
 * Decides whether a file in a job's own directory is the job's work (ADR-0120).
 *
 * - A file is the attempt's if it differs from the listing before the attempt. That needs no clock.
 * - Otherwise it is kept only if it was last written during an unsuccessful attempt of the same work.
 * - Every file that is not the attempt's own is reported, so a wrong clock causes no silent error.
 *
 * For example, attempt 1 runs from 02:00 to 02:05, writes `1.csv`, and fails. Attempt 2 writes `2.csv`,
 * and copies yesterday's `3.csv` again with `cp -p`. They are `resumed`, `written` and `touched`.
 * The last is not kept, because `chmod` leaves the same trace.
 */
export type Origin = "written" | "resumed" | "touched" | "older";

/** A match before the attempt. */
export type Listed = { readonly version: string; readonly changedAt: number };

/** Without the change time: a new mode, or a backup's hard link, does not make a file today's. */
export const versionOf = (stats: Stats): string =>
  stats.isDirectory() ? "directory" : `${stats.birthtimeMs} ${stats.mtimeMs} ${stats.size}`;

export function originOf(
  stats: Stats,
  listed: Listed | undefined,
  earlierAttempts: readonly AttemptPeriod[],
): Origin {
  if (listed?.version !== versionOf(stats)) return "written";
  // Some file systems round their times down to whole seconds.
  const lagMillis = listed.changedAt % 1_000 === 0 ? 999 : 0;
  const isInAttempt = (millis: number): boolean =>
    earlierAttempts.some(({ from, to }) => from <= millis + lagMillis && Math.floor(millis) <= to);
  const wasChanged = isInAttempt(listed.changedAt);
  // A download can have the modification time of its source.
  if (wasChanged && [stats.mtimeMs, stats.birthtimeMs].some(isInAttempt)) return "resumed";
  return wasChanged || stats.ctimeMs !== listed.changedAt ? "touched" : "older";
}
