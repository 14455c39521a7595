import { endOf, startOf } from "../../calendar/periods.ts";
import { expandTimeWords } from "../../documents/time-words.ts";
import { cleanLine, clip } from "../../lib/clean-text.ts";
import { localDate, localTime } from "../../lib/local-time.ts";
import { ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { Firing, Schedule } from "../../state/schedules/schedule.ts";
import { UNSTARTED_RUN } from "../../state/schedules/unstarted-run.ts";

/** What is needed to find the runs of a schedule, also of one that was removed. */
export type RunSource = Pick<
  Schedule,
  "id" | "createdIndex" | "timezone" | "history" | "waiting" | "blocked"
>;

/** Both bounds are inclusive. */
type Period = readonly [from: number, to: number];

const LISTED_MAX = 10;
const TIME_WITH_MILLIS = /^(.*:\d\d)\.(\d{3})(Z|[+-]\d\d:\d\d)?$/;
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
  const { id: name, timezone } = schedule;
  const history = `nl schedule history ${name}`;
  const periods = periodsOf(view, schedule, { date: date.trim(), now });
  if (periods === null) {
    const hint = 'use 2026-12-01, "2026-12-01 18:00", yesterday or last';
    return failWith("invalid_argument", `"${clip(cleanLine(date), 40)}" is not a date`, hint);
  }
  const times = periods.map((period) => timesIn(view, schedule, period));
  const [at, ...others] = times.find(({ length }) => length > 0) ?? [];
  if (at !== undefined && others.length === 0) return ok(at);
  if (at !== undefined) {
    const all = [at, ...others];
    const listed = all.slice(-LISTED_MAX).map((one) => dateOfRun(view, schedule, one));
    const more = all.length > LISTED_MAX ? "…, " : "";
    const message = `schedule ${name} has ${all.length} runs for ${date}: ${more}${listed.join(", ")}`;
    return failWith("ambiguous_id", message, "use one of these times as the date");
  }
  const [from = 0, to = -1] = periods.at(-1) ?? [];
  const firing = firingsOf(view, schedule).findLast(
    ({ instant }) => instant >= from && instant <= to,
  );
  if (firing === undefined) {
    const when = to < from ? "" : ` for ${cleanLine(date)} (${timezone})`;
    return failWith("not_found", `schedule ${name} has no stored run${when}`, history);
  }
  const run = `the run of ${name} for ${localTime(firing.instant, timezone)}`;
  if (firing.outcome === "started")
    return failWith("expired", `the jobs of ${run} were deleted`, history);
  const reason = [firing.outcome, firing.detail].filter(Boolean).join(": ");
  return failWith("not_found", `${run} did not start (${reason})`, history);
}

/** The latest scheduled time that was decided, including manual runs; 0 if there is none. */
export function lastTime(view: ClusterView, schedule: RunSource): number {
  const stored = view.scheduledJobs(schedule).times.before(Number.POSITIVE_INFINITY) ?? 0;
  const recent = schedule.history.map(({ instant }) => instant);
  return Math.max(stored, ...recent, ...waitingTimes(schedule));
}

/** What a user passes as `--date` for this run: its date, or its time if that is ambiguous. */
export function dateOfRun(view: ClusterView, schedule: RunSource, at: number): string {
  const { timezone } = schedule;
  const { times } = view.scheduledJobs(schedule);
  const waiting = waitingTimes(schedule).toSorted((a, b) => a - b);
  const neighbours = [
    times.before(at),
    times.after(at),
    waiting.findLast((one) => one < at),
    waiting.find((one) => one > at),
  ];
  const isUnique = (format: typeof localTime): boolean =>
    neighbours.every((one) => one === undefined || format(one, timezone) !== format(at, timezone));
  return [localDate, localTime].find(isUnique)?.(at, timezone) ?? new Date(at).toISOString();
}

export const waitingTimes = ({ waiting, blocked = [] }: RunSource): readonly UnixMillis[] => [
  ...waiting,
  ...blocked.map(({ at }) => at),
];

/** The periods that a date can mean, in the order of preference. Null if it is invalid. */
function periodsOf(
  view: ClusterView,
  schedule: RunSource,
  { date, now }: { readonly date: string; readonly now: number },
): readonly Period[] | null {
  const { timezone } = schedule;
  if (date === "" || date === "last") {
    const { times } = view.scheduledJobs(schedule);
    const at = date === "" ? times.before(Number.POSITIVE_INFINITY) : lastTime(view, schedule);
    return at ? [[at, at]] : [];
  }
  const text = normalized(date, localTime(now, timezone));
  const [, second, millis, offset = ""] = TIME_WITH_MILLIS.exec(text) ?? [];
  const whole = second === undefined ? text : second + offset;
  const [from, to] = [startOf(whole, timezone), endOf(whole, timezone)];
  if (from === null || to === null) return null;
  if (millis !== undefined) return [[from + Number(millis), from + Number(millis)]];
  // Lists print a time on the minute without its seconds.
  return TIME_TO_THE_MINUTE.test(text)
    ? [
        [from, to],
        [from, from + 59_999],
      ]
    : [[from, to]];
}

/** Also accepts what nl prints: `12-24` in `nl top`, and `GMT+1` in a schedule's history. */
function normalized(date: string, clock: string): string {
  const year = Number(clock.slice(0, 4)) - Number(date > clock.slice(5, 10));
  if (/^\d\d-\d\d$/.test(date)) return `${year}-${date}`;
  return expandTimeWords(date, clock, "latest").replace(
    / GMT(?:([+−-])(\d\d?)(:\d\d)?)?$/,
    (_, sign = "+", hours = "0", minutes = ":00") =>
      `${sign === "+" ? "+" : "-"}${hours.padStart(2, "0")}${minutes}`,
  );
}

/** The times that have jobs or wait, oldest first. */
function timesIn(
  view: ClusterView,
  schedule: RunSource,
  [from, to]: Period,
): readonly UnixMillis[] {
  const { times } = view.scheduledJobs(schedule);
  const found = new Set(waitingTimes(schedule).filter((at) => at >= from && at <= to));
  for (let at = times.before(to + 1); at !== undefined && at >= from; at = times.before(at)) {
    found.add(at);
  }
  return [...found].sort((a, b) => a - b);
}

function firingsOf(view: ClusterView, { id, createdIndex, history }: RunSource): readonly Firing[] {
  const older = [...view.records(UNSTARTED_RUN).values()].filter(
    (run) => run.schedule === id && run.createdIndex === createdIndex,
  );
  return [...older.map(({ firing }) => firing), ...history];
}
