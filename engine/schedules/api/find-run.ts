import { type Period, periodOfText } from "../../calendar/periods.ts";
import { parseTime } from "../../documents/parse-time.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { cleanLine, clip } from "../../lib/text/clean-text.ts";
import { localDate, localTime } from "../../lib/time/local-time.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { rejectionText } from "../../model/notes/rejection-text.ts";
import { OTHER_RUN_TEXT } from "../../model/notes/run-changes.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { flowById } from "../../state/flows/flow.ts";
import { newerFilesText } from "../model/run-outcome.ts";
import {
  lastStoredWork,
  lastSuccess,
  runAt,
  runsBefore,
  timeBefore,
} from "../state/runs/read-runs.ts";
import { zoneOfRun } from "../state/runs/recorded-time.ts";
import { historyOf, presentSchedule } from "../state/runs/run-history.ts";
import { allJobsOf, jobsOfRun } from "../state/runs/run-jobs.ts";
import { hasStarted } from "../state/runs/run-state.ts";
import { SCHEDULED_RUN, type ScheduledRun } from "../state/runs/scheduled-run.ts";
import { SHIFT_MILLIS_MAX } from "../state/runs/wall-times.ts";
import type { Schedule } from "../state/schedule.ts";

/** What is needed to find the runs of a schedule, also of one that was removed. */
export type RunSource = Pick<Schedule, "id" | "createdIndex" | "timezone">;

const LISTED_MAX = 10;
const COUNTED_MAX = 2_000;
const EXPIRED_NOTE = `; ${OTHER_RUN_TEXT}`;
const TIME_TO_THE_MINUTE = /^[^:]*:\d\d(Z|[+-]\d\d:\d\d)?$/;

/**
 * The time of the run that `date` names, as `GetRunRequest` defines it. The run has jobs or waits.
 * A time that did not run is an error: an earlier run in its place would be a wrong answer.
 */
export function findRun(
  view: ClusterView,
  schedule: RunSource,
  { date, now }: { readonly date: string; readonly now: number },
): Result<UnixMillis, NlError> {
  const word = date.trim();
  if (word === "" || word === "last" || word === "last-success")
    return lastRun(view, schedule, word);
  const time = parseTime(word, { now, timezone: schedule.timezone, prefersDate: true });
  if (!time.ok) {
    const hint = "for the latest run, use last or last-success";
    return failWith("invalid_argument", `"${clip(cleanLine(date), 40)}" ${time.error}`, hint);
  }
  const { text } = time.value;
  const runs = selectedRuns(view, schedule, { text, period: time.value });
  const [run, other] = runs;
  if (run === undefined) return err(noRun(view, schedule, { date: cleanLine(date), text }));
  if (other === undefined) return onlyRun(view, schedule, { run, text });
  const listed = runs.slice(-LISTED_MAX).map(({ at }) => dateOfRun(view, schedule, at));
  const more = runs.length > LISTED_MAX ? "…, " : "";
  const count = runs.length < COUNTED_MAX ? runs.length : `at least ${COUNTED_MAX}`;
  const message = `schedule ${schedule.id} has ${count} runs for ${date}: ${more}${listed.join(", ")}`;
  return failWith("ambiguous_id", message, "use one of these times as the date");
}

/** Whether `date` is a whole day that may have had more runs than it has records. */
export function mayBeAmbiguous(
  view: ClusterView,
  schedule: RunSource,
  { date, now }: { readonly date: string; readonly now: number },
): boolean {
  const time = parseTime(date, { now, timezone: schedule.timezone, prefersDate: true });
  return time.ok && time.value.isDate && mayHaveExpired(view, schedule, time.value.text);
}

/** The latest scheduled time that was decided, including manual runs; 0 if there is none. */
export const lastTime = (view: ClusterView, schedule: RunSource): UnixMillis =>
  timeBefore(view, schedule, Number.POSITIVE_INFINITY) ?? (0 as UnixMillis);

function lastRun(
  view: ClusterView,
  schedule: RunSource,
  word: string,
): Result<UnixMillis, NlError> {
  const stored = word === "" && lastStoredTime(view, schedule);
  const [run, kind] =
    word === "last-success"
      ? [lastSuccess(view, schedule), "successful"]
      : [runAt(view, schedule, stored || lastTime(view, schedule)), "stored"];
  if (run !== undefined) return readable(view, schedule, run);
  const newer = newerFilesDate(view, schedule, word);
  const hint = newer === undefined ? historyHint(schedule) : newerFilesText(newer);
  return failWith("not_found", `schedule ${schedule.id} has no ${kind} run`, hint);
}

/** For `last-success`: the date of the latest empty run after it in which a step has stored files. */
export function newerFilesDate(
  view: ClusterView,
  schedule: RunSource,
  date: string,
): string | undefined {
  if (date.trim() !== "last-success") return undefined;
  const { withFiles } = view.scheduledJobs(schedule);
  const successAt = lastSuccess(view, schedule)?.at ?? 0;
  for (let at = withFiles.before(Infinity); at && at > successAt; at = withFiles.before(at)) {
    if (runAt(view, schedule, at)?.isEmpty) return dateOfRun(view, schedule, at);
  }
  return undefined;
}

/** The latest time that has jobs. An empty run has nothing to read, so any other is preferred. */
function lastStoredTime(view: ClusterView, schedule: RunSource): UnixMillis | undefined {
  const last = view.scheduledJobs(schedule).times.before(Number.POSITIVE_INFINITY);
  if (last === undefined || !runAt(view, schedule, last)?.isEmpty) return last;
  return lastStoredWork(view, schedule) ?? last;
}

/** What a user passes as `--date` for this run: its date, or its time if that is ambiguous. */
export function dateOfRun(view: ClusterView, schedule: RunSource, at: number): string {
  const own = runAt(view, schedule, at as UnixMillis);
  const timezone = (own && zoneOfRun(own)) || schedule.timezone;
  const isUnique = (text: string): boolean =>
    runsInOwnZone(view, schedule, (zone) => periodOfText(text, zone)).every(
      (run) => run.at === at || !isSelectable(run),
    );
  return (
    [localDate(at, timezone), localTime(at, timezone)].find(isUnique) ?? new Date(at).toISOString()
  );
}

export const waitingTimes = ({ waiting, blocked = [] }: Schedule): readonly UnixMillis[] => [
  ...waiting,
  ...blocked.map(({ at }) => at),
];

const historyHint = ({ id }: RunSource): string => `nl schedule history ${id}`;

/** A run counts even without its jobs, or a date would select another run as they expire. */
const isSelectable = (run: ScheduledRun): boolean => hasStarted(run) || run.state === "waiting";

/** The runs that a date or time means, oldest first, or else its last time that did not start. */
function selectedRuns(
  view: ClusterView,
  schedule: RunSource,
  { text, period }: { readonly text: string; readonly period: Period },
): readonly ScheduledRun[] {
  // Lists print a time on the minute without its seconds.
  const widened = (exact: Period | null): Period | null =>
    exact && TIME_TO_THE_MINUTE.test(text)
      ? { ...exact, to: (exact.from + 59_999) as UnixMillis }
      : exact;
  const exactly = () => runsInOwnZone(view, schedule, (zone) => periodOfText(text, zone));
  const roughly = () => runsInOwnZone(view, schedule, (zone) => widened(periodOfText(text, zone)));
  const inPresentZone = () => runsIn(view, schedule, text.includes(":") ? widened(period) : null);
  for (const reading of [exactly, roughly, inPresentZone]) {
    const runs = reading().filter(isSelectable).take(COUNTED_MAX).toArray();
    if (runs.length > 0) return runs.sort((a, b) => a.at - b.at);
    const [unstarted] = reading === exactly ? [] : reading();
    if (unstarted !== undefined) return [unstarted];
  }
  return [];
}

/** Compares each run with the period in the time zone that its jobs were given. */
function* runsInOwnZone(
  view: ClusterView,
  schedule: RunSource,
  periodIn: (timezone: string) => Period | null,
): Generator<ScheduledRun> {
  const zones = new Set([
    schedule.timezone,
    ...view.index(SCHEDULED_RUN).of(schedule).timezones,
    ...view.scheduledJobs(schedule).timezones,
  ]);
  zones.delete("");
  const periods = new Map<string, Period | null>();
  for (const zone of zones) {
    const period = periodIn(zone);
    const margin = zone === "UTC" ? 0 : SHIFT_MILLIS_MAX;
    const around = period && ({ from: period.from - margin, to: period.to + margin } as Period);
    yield* runsIn(view, schedule, around).filter((run) => {
      if ((run.timezone || schedule.timezone) !== zone) return false;
      const own = periods.getOrInsertComputed(zoneOfRun(run) || zone, periodIn);
      return own !== null && run.at >= own.from && run.at <= own.to;
    });
  }
}

/** Newest first. */
function* runsIn(
  view: ClusterView,
  schedule: RunSource,
  period: Period | null,
): Generator<ScheduledRun> {
  if (period === null) return;
  for (const run of runsBefore(view, schedule, period.to + 1)) {
    if (run.at < period.from) return;
    yield run;
  }
}

/** A time that did not start says nothing about the other times of its date. */
function onlyRun(
  view: ClusterView,
  schedule: RunSource,
  { run, text }: { readonly run: ScheduledRun; readonly text: string },
): Result<UnixMillis, NlError> {
  if (isSelectable(run) || text.includes(":") || !mayHaveExpired(view, schedule, text))
    return readable(view, schedule, run);
  return failWith("not_found", notStarted(schedule, run) + EXPIRED_NOTE, historyHint(schedule));
}

function readable(
  view: ClusterView,
  schedule: RunSource,
  run: ScheduledRun,
): Result<UnixMillis, NlError> {
  const { at, state, failedStep } = run;
  const present = presentSchedule(view, schedule);
  const isWaiting = present !== undefined && waitingTimes(present).includes(at);
  if (isWaiting || hasDetails(view, run)) return ok(at);
  if (hasStarted(run)) {
    const result = failedStep === undefined ? state : `${state} at step ${failedStep}`;
    return failWith(
      "expired",
      `the jobs of ${runName(schedule, run)} were deleted (result: ${result})`,
      historyHint(schedule),
    );
  }
  return failWith("not_found", notStarted(schedule, run), historyHint(schedule));
}

const runName = (schedule: RunSource, run: ScheduledRun): string =>
  `the run of ${schedule.id} for ${localTime(run.at, zoneOfRun(run) || schedule.timezone)}`;

const notStarted = (schedule: RunSource, run: ScheduledRun): string =>
  `${runName(schedule, run)} did not start (${[run.state, rejectionText(run.detail ?? "")].filter(Boolean).join(": ")})`;

const hasDetails = (view: ClusterView, run: ScheduledRun): boolean =>
  (flowById(view, run.flowId) === undefined ? jobsOfRun : allJobsOf)(view, run).length > 0;

function noRun(
  view: ClusterView,
  schedule: RunSource,
  { date, text }: { readonly date: string; readonly text: string },
): NlError {
  const startIn = (zone: string): number =>
    periodOfText(text, zone || schedule.timezone)?.from ?? Number.POSITIVE_INFINITY;
  const message = `schedule ${schedule.id} has no stored run for ${date} (${schedule.timezone})`;
  const isRegular = (run: ScheduledRun): boolean =>
    run.missed !== undefined || run.cause === "time" || run.cause === "needs";
  const before = runsBefore(view, schedule, startIn(schedule.timezone))
    .take(COUNTED_MAX)
    .find(isRegular);
  const isOlder = mayHaveExpired(view, schedule, text);
  if (before?.missed !== undefined && startIn(before.timezone) <= before.missed.until) {
    const since = localTime(before.at, before.timezone);
    return nlError(
      "not_found",
      `${message}: it missed ${before.missed.count} times from ${since} on${isOlder ? EXPIRED_NOTE : ""}`,
      historyHint(schedule),
    );
  }
  return nlError(
    "not_found",
    isOlder ? `${message}: its records of that time have expired` : message,
    historyHint(schedule),
  );
}

/** Whether a record of this date or time can be among those that were deleted. */
function mayHaveExpired(view: ClusterView, schedule: RunSource, text: string): boolean {
  const { unknownUntil = 0, expiredTimezones = [] } = historyOf(view, schedule) ?? {};
  return [schedule.timezone, ...expiredTimezones].some((zone) => {
    const period = periodOfText(text, zone || schedule.timezone);
    return period !== null && period.from <= unknownUntil;
  });
}
