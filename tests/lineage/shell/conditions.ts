import { DAY, HOUR } from "../weeks/definition.ts";
import { DEADLINE_HOUR, isPeriod, isWithin, type Scenario, START } from "./scenario.ts";
import type { Work, WorkLog } from "./work-log.ts";

/** For an alert such as `load failing`. An alert that is not listed must not be active. */
export type Expected = ReadonlyMap<string, NonNullable<Verdict>>;

/** An alert that `continues` must not begin, but its work is still undelivered. */
type Verdict = "must" | "may" | "continues" | null;

/** What a user knows at one moment. */
type Knowledge = {
  readonly scenario: Scenario;
  readonly log: WorkLog;
  readonly now: number;
  /** The times that have been due, each with its work. */
  readonly times: readonly Time[];
};

type Load = ReturnType<WorkLog["latestOf"]>[number];

type Time = { readonly at: number; readonly work: Work | null };

/** Without `done_from`, the earliest that a file can arrive for its deadline. */
const EARLY_MILLIS = 20 * HOUR;

/** What is wrong at present, according to the user's own log and declarations. */
export function expectedAlerts(scenario: Scenario, log: WorkLog, now: number): Expected {
  const times = scenario.times.filter((at) => at < now).map((at) => ({ at, work: log.workOf(at) }));
  const known = { scenario, log, now, times };
  const verdicts = {
    "load failing": failing(known),
    "load missed": missed(known),
    "load no_success_for": noSuccess(known),
    "load done_by": deadline(known),
    "load stuck": noNode(known) ?? dropped(known) ?? heldRows(known),
    "report missed": reportBehind(known, missedTimes(known)),
    "report stuck": reportStuck(known),
  };
  const entries = Object.entries(verdicts);
  return new Map(
    entries.flatMap(([alert, verdict]) => (verdict ? [[alert, verdict] as const] : [])),
  );
}

/** The schedules that must show a time without a colour. With `carry`, every step is required. */
export function plainSchedules(scenario: Scenario, time: Time): readonly string[] {
  const { work } = time;
  if (work === "failed" || isLost(scenario, time)) return [];
  const isHeld = scenario.flow.cursor === "carry" && isUnfinished(work);
  return [...(isHeld ? [] : ["load"]), ...(scenario.hasReport ? ["report"] : [])];
}

/** A time that waited for its turn, or was skipped for that reason, is not lost. */
const isLost = ({ incidents }: Scenario, { at, work }: Time): boolean =>
  work === null &&
  incidents.some((one) => isPeriod(one) && one.kind !== "dump" && isWithin(one, at));

const isUnfinished = (work: Work | null): boolean => work === "partial" || work === "unpaired";

const hasLoaded = (work: Work | null): boolean => work === "done" || work === "partial";

function failing({ scenario, times }: Knowledge): Verdict {
  const last = times.findLast(({ work }) => work !== null);
  return scenario.alerts.failing && last?.work === "failed" ? "must" : null;
}

/** The times of an outage that have not run. */
export function missedTimes({ scenario, times }: Pick<Knowledge, "scenario" | "times">): number[] {
  const outages = scenario.incidents.filter(isPeriod).filter(({ kind }) => kind === "outage");
  return times.flatMap(({ at, work }) =>
    work === null && outages.some((outage) => isWithin(outage, at)) ? at : [],
  );
}

function missed(known: Knowledge): Verdict {
  const last = known.times.at(-1);
  return last !== undefined && missedTimes(known).includes(last.at) ? "may" : null;
}

/** The times of a drain or a dump that have not run. Of these, one may still be waiting. */
function heldUpTimes({ scenario, times }: Pick<Knowledge, "scenario" | "times">): number[] {
  const periods = scenario.incidents.filter(isPeriod).filter(({ kind }) => kind !== "outage");
  return times.flatMap(({ at, work }) =>
    work === null && periods.some((one) => isWithin(one, at)) ? at : [],
  );
}

/** No time is frequent, so one that is dropped alerts until a later one has a result. */
function dropped(known: Knowledge): Verdict {
  const { scenario, now } = known;
  const period = scenario.incidents.filter(isPeriod).find((one) => isWithin(one, now));
  // A step beside the read may have failed, but the read still waits for the key.
  const times = known.times.map((time) =>
    period?.kind === "dump" && isWithin(period, time.at) ? { ...time, work: null } : time,
  );
  const resultAt = times.findLast(({ work }) => work !== null)?.at ?? 0;
  const heldUp = heldUpTimes({ scenario, times }).filter((at) => at > resultAt);
  const count = heldUp.length;
  const isSpared = period !== undefined && count === 2 && mayBeResumed(known, heldUp[0] ?? 0);
  if (count > (period ? 1 : 0))
    return scenario.alerts.noSuccessMillis === null && !isSpared ? "must" : "may";
  return count > 0 && period?.kind === "drain" && scenario.catchUp === "none" ? "may" : null;
}

/** A step that starts under a new leader counts as resumed after an outage, so one more time waits. */
const mayBeResumed = ({ scenario, log }: Knowledge, at: number): boolean =>
  scenario.incidents.some(({ kind }) => kind === "elections") && log.latestOf(at).length > 0;

/** A late run may count from its scheduled time or from its end. */
function noSuccess({ scenario, log, now, times }: Knowledge): Verdict {
  const limit = scenario.alerts.noSuccessMillis;
  const loaded = times.filter(({ work }) => hasLoaded(work));
  if (limit === null || now - (loaded.at(-1)?.at ?? START) < limit) return null;
  const ends = loaded.flatMap(({ at }) => log.latestOf(at).map((attempt) => attempt.now));
  return now - Math.max(START, ...ends) > limit + HOUR ? "must" : "may";
}

/** The latest deadline is met once its file, or a later one, is loaded and its last run has ended well. */
function deadline({ scenario, log, now, times }: Knowledge): Verdict {
  const { alerts, flow, rows } = scenario;
  const at = now - ((now - DEADLINE_HOUR * HOUR) % DAY);
  const due = times.findLast((one) => one.at < at);
  if (!alerts.hasDeadline || due === undefined) return null;
  const since = times.filter((one) => one.at >= due.at);
  if (!flow.polls) return since.some(({ work }) => hasLoaded(work)) ? null : "must";
  const loads = times.flatMap((one) => (hasLoaded(one.work) ? log.latestOf(one.at) : []));
  const files = rows.flatMap((row) => (row.dueAt >= at ? row.at : []));
  const opensAt = at - (alerts.opensAtMidnight ? DEADLINE_HOUR * HOUR : EARLY_MILLIS);
  // Outside the job, nobody can see which file a run has loaded. A run stands for its own time.
  const withFile = loads.filter((load) => load.rows.some((row) => files.includes(row)));
  if (!withFile.some(({ task }) => task.at >= opensAt))
    return loads.some((load) => load.now >= opensAt) ? "may" : "must";
  if (!alerts.opensAtMidnight && isLateWork(loads, withFile, at)) return "may";
  return since.some(({ work }) => work !== null && work !== "failed") ? null : "may";
}

/** The first load after a deadline that had none counts as that day's late work, and not for `at`. */
function isLateWork(loads: readonly Load[], withFile: readonly Load[], at: number): boolean {
  const inOrder = loads.toSorted((a, b) => a.now - b.now);
  const first = inOrder.find(({ task }) => task.at >= at - DAY - EARLY_MILLIS)?.task.at ?? 0;
  const isLate = at - DAY <= first && first < at - DEADLINE_HOUR * HOUR;
  return isLate && withFile.every(({ task }) => task.at <= first);
}

function noNode({ scenario, now, times }: Knowledge): Verdict {
  const drains = scenario.incidents.filter(isPeriod).filter(({ kind }) => kind === "drain");
  const drain = drains.find((one) => isWithin(one, now));
  return drain && times.filter(({ at }) => isWithin(drain, at)).length > 1 ? "must" : null;
}

/** `carry` declares that every step gets every row. */
function heldRows({ scenario, log, times }: Knowledge): Verdict {
  const since = times.slice(times.findLastIndex(({ work }) => work === "done") + 1);
  const held = since.filter(({ work }) => isUnfinished(work));
  const spansDay = (some: typeof held) => (some.at(-1)?.at ?? 0) - (some[0]?.at ?? 0) >= DAY;
  if (scenario.flow.cursor !== "carry" || held.length === 0) return null;
  if (!spansDay(held)) return "continues";
  // A run without rows holds nothing.
  // With `no_success_for`, the user has chosen how long an input may be missing.
  const hasRows = (at: number) => log.latestOf(at).some(({ rows }) => rows.length > 0);
  const isCertain =
    scenario.alerts.noSuccessMillis === null || held.every(({ work }) => work === "partial");
  return isCertain && spansDay(held.filter(({ at }) => hasRows(at))) ? "must" : "may";
}

/** Whether `report` has not run since one of these times. */
function reportBehind({ log }: Knowledge, times: readonly number[]): Verdict {
  const reportedAt = Math.max(0, ...(log.sinks.get("report") ?? []));
  return times.some((at) => at > reportedAt) ? "may" : null;
}

function reportStuck(known: Knowledge): Verdict {
  if (known.times.some(({ work }) => work === "failed")) return "may";
  const { scenario, now } = known;
  const isWaiting = (at: number) =>
    scenario.incidents
      .filter(isPeriod)
      .some((one) => one.kind === "dump" && isWithin(one, now) && at === heldUpTimes(known)[0]);
  return reportBehind(known, [
    ...missedTimes(known),
    ...heldUpTimes(known).filter((at) => !isWaiting(at)),
  ]);
}
