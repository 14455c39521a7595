import { localDate } from "../../../lib/time/local-time.ts";
import type { UnixMillis } from "../../../model/ids.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { latestTime } from "../../calendar/moved-times.ts";
import { type FindAwaitedNeed, skipsTime } from "../../state/advance-backfill.ts";
import { BACKFILL, type LackingNeed, rerunsSteps } from "../../state/backfill.ts";
import { validNeed } from "../../state/may-need.ts";
import { isCaughtUp, neededRun, pastEmptyRuns } from "../../state/needed-run.ts";
import { followedTime, runAt } from "../../state/runs/read-runs.ts";
import { recordedTime } from "../../state/runs/recorded-time.ts";
import { hasDoneWork } from "../../state/runs/run-state.ts";
import type { ScheduledRun } from "../../state/runs/scheduled-run.ts";
import { SCHEDULE, type Schedule } from "../../state/schedule.ts";
import { presentStatus } from "../waiting-run.ts";
import { workDate } from "./date-verdicts.ts";

/**
 * - `coming`: the needed run is under way or queued.
 * - `unmet`: it has failed, or does not exist.
 * - `empty`: it had nothing to do, or later polls have done its work. No repair could change that.
 * - `repaired`: a backfill ran this time before the needed run succeeded.
 * - `redone`: like `repaired`, but the backfill may have had an earlier success of that run.
 */
type Verdict = "met" | "coming" | "unmet" | "empty" | "repaired" | "redone";

const DAY_MILLIS = 86_400_000;

/** The names of the schedule's needs, by what they mean for the backfill of one time. */
export function needVerdicts(
  view: ClusterView,
  schedule: Schedule,
  at: UnixMillis,
): Partial<Record<Verdict, readonly string[]>> {
  const own = runAt(view, schedule, at);
  return Object.groupBy(schedule.needs ?? [], (name): Verdict => {
    const needed = validNeed(view, schedule, name);
    if (needed === undefined) return "unmet";
    const run = followedRun(view, needed, { dependent: schedule, at });
    if (run !== undefined && hasDoneWork(run)) return verdictOn(run, own);
    if (isComing(view, needed, run?.at ?? latestTime(needed, at))) return "coming";
    return run?.isEmpty || isCaughtUp(view, needed, run) ? "empty" : "unmet";
  });
}

/** Those that cannot come are first. */
export const lackingNeeds = (verdicts: ReturnType<typeof needVerdicts>): readonly LackingNeed[] => [
  ...(verdicts.unmet ?? []).map((name) => ({ name, isComing: false })),
  ...(verdicts.coming ?? []).map((name) => ({ name, isComing: true })),
];

export const awaitedNeed: FindAwaitedNeed = (view, backfill) => {
  const { id, obeysNeeds, nextAt, state } = backfill;
  const schedule = view.records(SCHEDULE).get(id);
  if (!obeysNeeds || nextAt === null || state !== "running" || !schedule) return undefined;
  const hasNoRun = rerunsSteps(backfill)
    ? runAt(view, schedule, nextAt) === undefined
    : skipsTime(view, schedule, backfill);
  return hasNoRun ? undefined : lackingNeeds(needVerdicts(view, schedule, nextAt))[0];
};

/** A run that waits for a pause to end or for a repair may never start. */
function isComing(view: ClusterView, needed: Schedule, at: UnixMillis | undefined): boolean {
  if (at === undefined) return false;
  const { state, nextAt = null, to = 0 } = view.records(BACKFILL).get(needed.id) ?? {};
  if (state === "running" && nextAt !== null && nextAt <= at && at <= to) return true;
  const run = runAt(view, needed, at);
  if (run?.state === "running") return true;
  if (needed.paused) return false;
  const blocked = needed.blocked?.find((one) => one.at === at);
  if (blocked !== undefined) return presentStatus(view, needed, blocked).kind !== "stuck";
  const isDue = needed.nextAt !== null && needed.nextAt <= at;
  return isDue || run?.state === "waiting" || needed.waiting.includes(at);
}

function verdictOn(run: ScheduledRun, own: ScheduledRun | undefined): Verdict {
  // A regular run has waited for its needs.
  if (own?.cause !== "backfill") return "met";
  const startedAt = Math.max(own.submittedAt ?? 0, own.startedAt ?? 0);
  if ((run.finishedAt ?? 0) <= startedAt) return "met";
  return run.replaced?.some(({ state }) => state === "completed") ? "redone" : "repaired";
}

function followedRun(
  view: ClusterView,
  needed: Schedule,
  waiting: { readonly dependent: Schedule; readonly at: UnixMillis },
): ScheduledRun | undefined {
  // Most of a long range is older than any record, and the calendar is slow.
  if (followedTime(view, needed, waiting.at + DAY_MILLIS) === undefined) return undefined;
  const latest = latestTime({ ...needed, except: undefined }, waiting.at);
  const due = latest === undefined ? null : recordedTime(view, needed, latest);
  const time = neededRun(view, { schedule: needed.id, at: due, isExcepted: false }, waiting.at);
  const withWork = pastEmptyRuns(view, time, waiting).at;
  // An earlier poll counts only if it came after the dependent's previous time.
  const isRecent = (poll: UnixMillis): boolean =>
    poll > (latestTime(waiting.dependent, (waiting.at - 1) as UnixMillis) ?? 0);
  // A run from before a change of times stands only for its own date.
  const isForOtherDate = (poll: UnixMillis): boolean =>
    isFormerTime(needed, poll) && !isSameDate(needed, poll, time.at ?? poll);
  const isEarlierPoll =
    withWork !== null && withWork !== time.at && isRecent(withWork) && !isForOtherDate(withWork);
  const at = isEarlierPoll ? withWork : time.at;
  return at === null ? undefined : runOfDate(view, needed, at);
}

/** After a change of zone, the run of a date can be at the instant of a neighbouring one. */
function runOfDate(view: ClusterView, needed: Schedule, at: UnixMillis): ScheduledRun | undefined {
  const date = localDate(at, needed.timezone);
  const own = runAt(view, needed, at) ?? movedRun(view, needed, at);
  if (own !== undefined && workDate(needed, own) === date) return own;
  return [at + DAY_MILLIS, at - DAY_MILLIS]
    .flatMap((other) => runAt(view, needed, other as UnixMillis) ?? [])
    .find((run) => workDate(needed, run) === date);
}

/** The run of that date from before a change of times. */
function movedRun(view: ClusterView, needed: Schedule, at: UnixMillis): ScheduledRun | undefined {
  const former = followedTime(view, needed, at);
  if (former === undefined || at > needed.startsAt) return undefined;
  const isMoved = isSameDate(needed, former, at) && isFormerTime(needed, former);
  return isMoved ? runAt(view, needed, former) : undefined;
}

const isFormerTime = (schedule: Schedule, at: UnixMillis): boolean =>
  at <= schedule.startsAt && latestTime(schedule, at) !== at;

const isSameDate = ({ timezone }: Schedule, a: UnixMillis, b: UnixMillis): boolean =>
  localDate(a, timezone) === localDate(b, timezone);
