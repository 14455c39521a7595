import { cleanLine } from "../lib/text/clean-text.ts";
import { localDate } from "../lib/time/local-time.ts";
import type { BackfillTimeRecord } from "./schedule-schema.ts";

const LISTED_MAX = 7;

/** What a user should know about the planned times of a backfill, one sentence each. */
export function backfillNotes(
  times: readonly BackfillTimeRecord[],
  timezone: string,
): readonly string[] {
  const behind = times.filter(({ skip, outOfDate }) => skip && outOfDate !== undefined);
  const steps = [...new Set(behind.flatMap(({ outOfDate = "" }) => outOfDate.split(", ")))];
  const notes = [
    [
      "these days are older than the schedule's records, and run even if they had succeeded",
      times.filter(({ beforeRecords }) => beforeRecords),
    ],
    [
      "the result of these days is unknown, and they run again",
      times.filter(({ unknown, skip }) => unknown && !skip),
    ],
    [
      `these days are skipped, but are out of date (to update them: --from-step ${steps.join(", then ")})`,
      behind,
    ],
  ] as const;
  return notes
    .filter(([, some]) => some.length > 0)
    .map(([text, some]) => cleanLine(`${text}: ${daysText(some, timezone)}`));
}

function daysText(times: readonly BackfillTimeRecord[], timezone: string): string {
  const days = [...new Set(times.map(({ at }) => localDate(Date.parse(at), timezone)))];
  return days.length <= LISTED_MAX
    ? days.join(", ")
    : `${days.length} days from ${days[0]} to ${days.at(-1)}`;
}
