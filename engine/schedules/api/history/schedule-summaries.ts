import type {
  ListScheduleSummariesRequest,
  ListScheduleSummariesResponse,
  RunMark,
  ScheduleSummary,
} from "../../../../proto/gen/nl/v1/history.ts";
import { DAY_MILLIS } from "../../../api/history/period.ts";
import { isRunRepaired } from "../../../api/history/repairs.ts";
import { mapInSlices, SLICE_RECORDS, type Sliced } from "../../../api/history/slices.ts";
import type { UnixMillis } from "../../../model/ids.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { nextInstant } from "../../calendar/instants.ts";
import { undecidedInstant } from "../../calendar/planned-time.ts";
import { ANY_STATE, SCHEDULE_STATES } from "../../model/schedule-state.ts";
import { isLateOrAlerting, SCHEDULE_STATUSES } from "../../model/schedule-status.ts";
import { heldCursor } from "../../state/runs/held-cursor.ts";
import { runsBefore } from "../../state/runs/read-runs.ts";
import { jobsOfRun } from "../../state/runs/run-jobs.ts";
import type { ScheduledRun } from "../../state/runs/scheduled-run.ts";
import { SCHEDULE, type Schedule } from "../../state/schedule.ts";
import { nextRuns } from "../next-runs.ts";
import { scheduleMessage } from "../schedule-message.ts";
import { scheduleState } from "../schedule-state.ts";
import { type Finding, scheduleStatus } from "./schedule-status.ts";

const LIMIT_DEFAULT = 100;
const SHORT_LIST_MAX = 10;
const HOUR_MILLIS = 3_600_000;
/** The costs of a status and of a step through a calendar, in records. */
const [STATUS_RECORDS, INSTANT_RECORDS] = [200, 100];

/** An hour with several runs shows the first of these states. */
const WORST_FIRST = ["failed", "refused", "missed", "waiting", "repaired", "running", "completed"];

type Request = ListScheduleSummariesRequest & { readonly now: number };
/** `word` orders and counts the list: the state if the request names one, and else the status. */
type WithStatus = Finding & { readonly schedule: Schedule; readonly word: string };

/** Schedules with their status, their last day and their next day. Problems come first. */
export function* scheduleSummaries(
  view: ClusterView,
  request: Request,
): Sliced<ListScheduleSummariesResponse> {
  const { now, state } = request;
  const order: readonly string[] = state === undefined ? SCHEDULE_STATUSES : SCHEDULE_STATES;
  const rank = ({ word }: WithStatus): number => order.indexOf(word);
  const all: WithStatus[] = [];
  let records = 0;
  for (const schedule of [...view.records(SCHEDULE).values()]) {
    if (!hasWords(schedule, request.search)) continue;
    const day = yield* runsSince(view, schedule, now - DAY_MILLIS);
    const finding = scheduleStatus({ view, schedule, day, now });
    all.push({ schedule, ...finding, word: finding.status, ...(state && byState(view, schedule)) });
    records += day.length + STATUS_RECORDS;
    if (records < SLICE_RECORDS) continue;
    records = 0;
    yield;
  }
  all.sort((a, b) => rank(a) - rank(b) || (a.schedule.id < b.schedule.id ? -1 : 1));
  const matching = all
    .filter(({ status }) => request.status === "" || status === request.status)
    .filter(({ word }) => state === undefined || state === ANY_STATE || word === state);
  const summaries: ScheduleSummary[] = [];
  for (const one of matching.slice(0, request.limit || LIMIT_DEFAULT)) {
    summaries.push(yield* summaryOf(view, one, now));
  }
  const byStatus = Map.groupBy(all, ({ word }) => word);
  return {
    now,
    summaries,
    total: matching.length,
    counts: Array.from(byStatus, ([status, some]) => ({ status, count: some.length })),
    late: all
      .filter(({ status }) => isLateOrAlerting(status))
      .slice(0, SHORT_LIST_MAX)
      .map(({ schedule, status, at, detail }) => ({
        schedule: schedule.id,
        kind: status,
        since: at,
        detail,
      })),
    next: nextRuns(view, now, SHORT_LIST_MAX),
    index: view.appliedIndex,
  };
}

function byState(view: ClusterView, schedule: Schedule) {
  const { state, run } = scheduleState(view, schedule);
  return { word: state, run, ...(state !== "alerting" && { at: run?.at ?? 0 }) };
}

function hasWords({ id, principal, team = "", description }: Schedule, search: string): boolean {
  const text = `${id} ${principal.replace(/^user\//, "")} ${team} ${description}`.toLowerCase();
  return search
    .toLowerCase()
    .split(/\s+/)
    .every((word) =>
      word.startsWith("!") ? word === "!" || !text.includes(word.slice(1)) : text.includes(word),
    );
}

/** Newest first. */
function* runsSince(view: ClusterView, schedule: Schedule, since: number): Sliced<ScheduledRun[]> {
  const runs: ScheduledRun[] = [];
  for (const run of runsBefore(view, schedule)) {
    if (run.at < since) break;
    if (runs.push(run) % SLICE_RECORDS === 0) yield;
  }
  return runs;
}

function* summaryOf(
  view: ClusterView,
  withStatus: WithStatus,
  now: number,
): Sliced<ScheduleSummary> {
  const { schedule, status, at, detail, run } = withStatus;
  const day = yield* runsSince(view, schedule, now - DAY_MILLIS);
  const marks = yield* mapInSlices(
    day.toReversed(),
    () => 1,
    (one) => ({
      at: one.at,
      state: markState(view, one),
      count: 1,
      cursorHeld: one.isCursorHeld,
    }),
  );
  const hours = Map.groupBy(marks, (mark) => Math.floor(mark.at / HOUR_MILLIS));
  const upcoming = yield* mapInSlices(
    firstOfEachHour(schedule, now),
    () => INSTANT_RECORDS,
    (instant) => instant,
  );
  const held = heldCursor(view, schedule)?.newest;
  const [job] = run === undefined ? [] : jobsOfRun(view, run);
  return {
    schedule: scheduleMessage(schedule, view, "names"),
    status,
    at,
    detail,
    flowId: job === undefined ? "" : (run?.flowId ?? ""),
    jobId: job?.id ?? "",
    marks: Array.from(hours.values(), worstMark),
    upcoming,
    cursorHeld: (isCompletion(status) && held && !held.isEmpty) || undefined,
  };
}

function markState(view: ClusterView, run: ScheduledRun): string {
  if (run.hasOwnValues) return "trial";
  if (isRunRepaired(view, run)) return "repaired";
  return run.isEmpty ? "empty" : run.state;
}

function worstMark(marks: readonly RunMark[]): RunMark {
  const order = ({ state }: RunMark): number =>
    WORST_FIRST.includes(state) ? WORST_FIRST.indexOf(state) : WORST_FIRST.length;
  const worst = marks.reduce((a, b) => (order(b) < order(a) ? b : a));
  const isHeld = isCompletion(worst.state) && marks.some(({ cursorHeld }) => cursorHeld);
  return { ...worst, count: marks.length, cursorHeld: isHeld || undefined };
}

const isCompletion = (word: string): boolean => word === "completed" || word === "repaired";

/** The first time in each hour of the next day. */
function* firstOfEachHour(schedule: Schedule, now: number): Generator<number> {
  let at = schedule.paused ? null : undecidedInstant(schedule);
  if (at !== null && at <= now) at = nextInstant(schedule, now as UnixMillis);
  while (at !== null && at < now + DAY_MILLIS) {
    yield at;
    const endOfHour: number = (Math.floor(at / HOUR_MILLIS) + 1) * HOUR_MILLIS - 1;
    at = nextInstant(schedule, endOfHour as UnixMillis);
  }
}
