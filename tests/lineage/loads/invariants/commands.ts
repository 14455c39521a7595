import type { BackfillScheduleResponse } from "../../../../proto/gen/nl/v1/schedules.ts";
import type { LogLine } from "../programs.ts";
import { timeText, type World } from "../world.ts";
import { Violation } from "./violation.ts";

/** A backfill of daily files that has run without faults, and after every file had arrived. */
export type DailyBackfill = {
  readonly preview: BackfillScheduleResponse;
  /** The dates whose latest run of `load` was a success beforehand. */
  readonly succeeded: ReadonlySet<string>;
  readonly isRerun: boolean;
  readonly lines: readonly LogLine[];
};

const OFFSET_HOURS: Readonly<Record<string, number>> = { "Asia/Tokyo": 9, "Europe/Paris": 2 };

/** No history has a daily time between 22:00 and midnight in Paris, so one offset suffices. */
export const dateIn = (timezone: string, at: number): string =>
  new Date(at + (OFFSET_HOURS[timezone] ?? 0) * 3_600_000).toISOString().slice(0, 10);

/** It leaves no date unloaded, and its preview names each successful date that it repeats. */
export function checkLoadBackfill({ programs }: World, backfill: DailyBackfill): void {
  for (const { date, hasRun, isNamed, skip } of datesOf(backfill, "load")) {
    if (hasRun === skip)
      throw new Violation("no surprises", "a backfill differs from its preview", date);
    if (!programs.source.published.has(date))
      throw new Violation("no surprises", "a backfill left a date unloaded", date);
    if (hasRun && backfill.succeeded.has(date) && !backfill.isRerun && !isNamed)
      throw new Violation("no surprises", "a backfill repeated a date", date);
  }
}

/** It names each date whose report has run without the file, now or earlier. */
export function checkReportBackfill({ log, programs }: World, backfill: DailyBackfill): void {
  for (const { date, hasRun, isNamed } of datesOf(backfill, "report")) {
    const own = log.filter(({ task }) => programs.source.dateOf(task) === date);
    const loaded = own.findIndex(({ kind, batches }) => kind === "publish" && batches.length > 0);
    const reported = own.findLastIndex(({ task }) => task.schedule === "report");
    if (hasRun && loaded < 0 && !isNamed)
      throw new Violation("no surprises", "a backfill ignored a need", date);
    if (backfill.succeeded.has(date) && reported < loaded && !isNamed)
      throw new Violation("no surprises", "a backfill kept a report that lacks its file", date);
  }
}

/** For a rerun with `--current`, and for any rerun by a member of the team. */
export function checkDefaults({ definition }: World, lines: readonly LogLine[]): void {
  for (const { task } of lines) {
    const version = task.env["NL_PARAM_version"];
    if (version === undefined || version === definition.version) continue;
    const detail = `${version} in ${task.name} of ${timeText(task.at)}`;
    throw new Violation("no surprises", "a rerun used a withdrawn default", detail);
  }
}

const datesOf = ({ preview, lines }: DailyBackfill, schedule: string) =>
  preview.times.map(({ at, skip }) => ({
    skip,
    date: dateIn(preview.timezone, at),
    hasRun: lines.some(({ task }) => task.schedule === schedule && task.at === at),
    isNamed: preview.effects.some((one) => one.schedule === schedule && one.instants.includes(at)),
  }));
