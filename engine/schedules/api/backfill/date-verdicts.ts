import { mapInSlices, type Sliced } from "../../../api/history/slices.ts";
import { cronExpressions, runsEveryHour } from "../../../lib/time/cron-list.ts";
import { localDate } from "../../../lib/time/local-time.ts";
import type { UnixMillis } from "../../../model/ids.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { runAt, runsBefore } from "../../state/runs/read-runs.ts";
import { zoneOfRun } from "../../state/runs/recorded-time.ts";
import { hasDoneWork } from "../../state/runs/run-state.ts";
import type { ScheduledRun } from "../../state/runs/scheduled-run.ts";
import type { Schedule } from "../../state/schedule.ts";
import { awaitedTimes } from "../edits/waiting-effects.ts";

/**
 * Relates the times of a backfill to the runs from before a change of `cron` or `timezone`. Records
 * are stored by instant, but jobs do the work of a date.
 *
 * - A success counts only for the date that its jobs saw, and for one time of that date.
 * - A time is covered only if that is certain: every former run of its date has succeeded, and
 *   there is one for each time without a record.
 * - A time that the schedule owes, or that a run waits for, is never covered.
 *
 * For example, the 11th ran at 02:00 and 14:00, and the times are now 03:00 and 14:00. 14:00 has its
 * own record, and 02:00 covers 03:00. With 03:00, 09:00 and 14:00, one success cannot cover two
 * times, so both run and are named.
 */

export type DateVerdict = {
  /** Its date has succeeded at a time that the schedule no longer has. */
  readonly hasFormerSuccess: boolean;
  /** Such a success stands for this time. */
  readonly isCovered: boolean;
  /** The record of its instant is a success for another date. */
  readonly holdsOtherDate: boolean;
};

type DatedRun = { readonly at: UnixMillis; readonly date: string; readonly isDone: boolean };

const DAY_MILLIS = 86_400_000;
/** More than a day and the difference between any two time zones. */
const MARGIN_MILLIS = 3 * DAY_MILLIS;
/** Finding a date takes as long as reading this many records. */
const DATE_COST = 10;

/** `times` are in order, and include all past times of their dates. */
export function* dateVerdicts(
  view: ClusterView,
  schedule: Schedule,
  times: readonly UnixMillis[],
): Sliced<ReadonlyMap<UnixMillis, DateVerdict>> {
  const [first = 0, last = 0] = [times[0], times.at(-1)];
  const records = recordsBetween(view, schedule, [first - MARGIN_MILLIS, last + MARGIN_MILLIS]);
  const cost = (): number => DATE_COST;
  const runs = yield* mapInSlices(records, cost, (run) => datedRuns(view, schedule, run));
  if (runs.length === 0) return new Map();
  const dates = yield* mapInSlices(times, cost, (at) => localDate(at, schedule.timezone));
  const runsByDate = Map.groupBy(runs.flat(), ({ date }) => date);
  const awaited = awaitedTimes(view, schedule);
  const verdicts = new Map<UnixMillis, DateVerdict>();
  for (const [date, present] of Map.groupBy(times, (_, position) => dates[position] ?? "")) {
    const [ofDate, presentTimes] = [runsByDate.get(date) ?? [], new Set(present)];
    const recorded = new Set(ofDate.map(({ at }) => at));
    const former = ofDate.filter(({ at }) => !presentTimes.has(at));
    const unrecorded = present.filter((at) => !recorded.has(at));
    const hasEnough = former.length >= unrecorded.length && former.every(({ isDone }) => isDone);
    const hasFormerSuccess = former.some(({ isDone }) => isDone);
    for (const at of present) {
      const run = runAt(view, schedule, at);
      const isOwed = recorded.has(at) || at > schedule.startsAt || awaited.has(at);
      verdicts.set(at, {
        hasFormerSuccess,
        isCovered: hasEnough && !isOwed,
        holdsOtherDate: run !== undefined && hasDoneWork(run) && workDate(schedule, run) !== date,
      });
    }
  }
  return verdicts;
}

/** A manual run or a delivery stands for no scheduled time. */
function* recordsBetween(
  view: ClusterView,
  schedule: Schedule,
  [from, to]: readonly [number, number],
): Generator<ScheduledRun> {
  for (const run of runsBefore(view, schedule, to)) {
    if (run.at < from) return;
    if (run.cause !== "manual" && run.cause !== "webhook") yield run;
  }
}

/** A success whose record another date has replaced is known as long as its jobs are stored. */
function datedRuns(view: ClusterView, schedule: Schedule, run: ScheduledRun): readonly DatedRun[] {
  const { at, replaced = [] } = run;
  const own = { at, date: workDate(schedule, run), isDone: hasDoneWork(run) };
  if (replaced.length === 0 || isHourly(schedule)) return [own];
  const jobIds = [...(view.scheduledJobs(schedule).byTime.get(at) ?? [])];
  const links = jobIds.flatMap((id) => view.jobs.get(id)?.scheduled ?? []);
  const latestByDate = new Map<string, DatedRun>();
  for (const { runId, state } of replaced) {
    const timezone = links.find((link) => link.runId === runId)?.timezone;
    if (timezone === undefined || timezone === run.timezone) continue;
    const date = localDate(at, timezone);
    latestByDate.set(date, { at, date, isDone: state === "completed" });
  }
  return [...latestByDate.set(own.date, own).values()];
}

/** The date whose work a run has done. The run of an hour does the same in every time zone. */
export function workDate(schedule: Schedule, run: ScheduledRun): string {
  const hasOwnZone = run.timezone !== schedule.timezone && !isHourly(schedule);
  return localDate(run.at, (hasOwnZone && zoneOfRun(run)) || schedule.timezone);
}

const isHourly = ({ when }: Schedule): boolean =>
  when.kind === "every"
    ? when.everyMillis < DAY_MILLIS
    : when.kind === "cron" && cronExpressions(when.cron).some(runsEveryHour);
