import type { Stats } from "node:fs";
import type { AttemptPeriod, EarlierWork } from "../../platform/task-host.ts";

/**
 * Decides which work has left a match that the attempt did not write (ADR-0133).
 *
 * A leftover is a match that last changed during an earlier attempt. `chmod` also changes a file, so
 * if that attempt changed files that it did not write, its own must show in their times or its report.
 * Those that do remain leftovers after a later `chmod`, until they are written again.
 *
 * For example, an attempt writes `1.csv`, runs `chmod -R`, and fails. For its retry, `1.csv` is a
 * leftover, and yesterday's `0.csv` is not.
 */
export type Leftover = {
  readonly of: keyof EarlierWork;
  /** False if the attempt may have changed only the file's mode or links. */
  readonly isCertain: boolean;
};

/** A match before the attempt. */
export type Listed = { readonly version: string; readonly changedAt: number };

type Match = { readonly path: Buffer; readonly stats: Pick<Stats, "mtimeMs" | "birthtimeMs"> };

const NEAREST_FIRST = ["earlierAttempts", "failedRuns", "ignoredRuns"] as const;

/** Without the change time: a new mode, or a backup's hard link, does not make a file today's. */
export const versionOf = (stats: Stats): string =>
  stats.isDirectory() ? "directory" : `${stats.birthtimeMs} ${stats.mtimeMs} ${stats.size}`;

export const pathHash = (path: Buffer): number => Bun.hash.crc32(path);

export function leftoverOf(match: Match, changedAt: number, work: EarlierWork): Leftover | null {
  const find = (test: (period: AttemptPeriod) => boolean) =>
    NEAREST_FIRST.find((key) => work[key]?.some(test));
  const hasChanged = (period: AttemptPeriod): boolean => isIn(period, changedAt);
  const wasChanged = find(hasChanged) !== undefined;
  const writtenAt = Math.floor(Math.max(match.stats.mtimeMs, match.stats.birthtimeMs));
  const hash = pathHash(match.path);
  const writer = find(
    (period) =>
      (wasChanged || writtenAt <= period.to) &&
      (isDatedIn(period, match) ||
        period.movedIn?.includes(hash) === true ||
        (period.trace === "change-time" && hasChanged(period))),
  );
  if (writer !== undefined) return { of: writer, isCertain: true };
  const possible = find((period) => period.trace !== "listed" && hasChanged(period));
  return possible === undefined ? null : { of: possible, isCertain: false };
}

/** A download can have the modification time of its source. */
export const isDatedIn = (period: AttemptPeriod, { stats }: Match): boolean =>
  isIn(period, stats.mtimeMs) || isIn(period, stats.birthtimeMs);

/** Whether the attempt that left this match wrote more files than its report could list. */
export function isPartlyListed({ path }: Match, work: EarlierWork): boolean {
  const lists = ({ trace, movedIn }: AttemptPeriod): boolean =>
    trace === "incomplete" && movedIn?.includes(pathHash(path)) === true;
  return NEAREST_FIRST.some((key) => work[key]?.some(lists));
}

export function isIn({ from, to }: AttemptPeriod, millis: number): boolean {
  // Some file systems round their times down to whole seconds.
  const lagMillis = millis % 1_000 === 0 ? 999 : 0;
  return from <= millis + lagMillis && Math.floor(millis) <= to;
}
