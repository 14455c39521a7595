import type { ScheduleFiring } from "../../../proto/gen/nl/v1/schedules.ts";
import { isRunRepaired } from "../../api/history/repairs.ts";
import type { JobId, UnixMillis } from "../../model/ids.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { idleMillis, retriesOf, runTimes } from "../../state/jobs/run-times.ts";
import { ownRuns } from "../../state/lineage/latest-runs.ts";
import { nextInstant } from "../calendar/instants.ts";
import { blockedRun } from "../state/blocked-runs.ts";
import { needsStatus } from "../state/needs-status.ts";
import { valueText } from "../state/runs/carried-value.ts";
import { runsBefore } from "../state/runs/read-runs.ts";
import { zoneOfRun } from "../state/runs/recorded-time.ts";
import { historyKey } from "../state/runs/run-history.ts";
import { jobsOfRun } from "../state/runs/run-jobs.ts";
import { firingOutcome, hasStarted, isFlowRun } from "../state/runs/run-state.ts";
import { SCHEDULED_RUN, type ScheduledRun } from "../state/runs/scheduled-run.ts";
import type { Schedule } from "../state/schedule.ts";
import { firingIds } from "../state/start-run.ts";
import type { CarriedReader } from "./carried-reader.ts";
import { queuedFor } from "./queued-run.ts";
import { remarksOfRun } from "./remark-messages.ts";

/** The latest `limit` scheduled times before `before`. */
export type HistoryPage = {
  readonly limit: number;
  readonly before: number;
  /** Includes the carried results of the runs that started after this log index. */
  readonly valuesSince?: number | undefined;
  readonly readValue?: CarriedReader;
  readonly namesFiles?: (run: ScheduledRun) => boolean;
  /** Consecutive empty runs share the entry of the last one, and count as one towards `limit`. */
  readonly foldsEmpty?: boolean | undefined;
};

/** A longer series of empty runs with remarks has several entries. */
const COMPARED_RUNS_MAX = 999;

/** One entry for each scheduled time, oldest first, with the newest run for that time. */
export function scheduleHistory(
  view: ClusterView,
  schedule: Schedule,
  page: HistoryPage,
): ScheduleFiring[] {
  const { limit, before, valuesSince = Number.POSITIVE_INFINITY, namesFiles, foldsEmpty } = page;
  const entries: ScheduleFiring[] = [];
  for (let until = before; entries.length < limit;) {
    const [run] = runsBefore(view, schedule, until);
    if (run === undefined) break;
    const folded = foldsEmpty && run.isEmpty ? emptyRunsUpTo(view, run) : {};
    const values = (run.carry?.startedIndex ?? 0) > valuesSince && carriedFields(view, run, page);
    const remarks = remarksOfRun(view, run, namesFiles?.(run) ?? false);
    entries.push({ ...firingMessage(view, schedule, run), ...remarks, ...folded, ...values });
    until = folded.emptySince ?? run.at;
  }
  return entries.reverse();
}

/** Only runs with the same remarks share an entry, so that later polls hide none. */
function emptyRunsUpTo(view: ClusterView, run: ScheduledRun): Partial<ScheduleFiring> {
  const { all, notEmpty, withRemarks } = view.index(SCHEDULED_RUN).of(historyKey(run));
  const differs = ({ isEmpty, remarks }: ScheduledRun, count: number): boolean =>
    !isEmpty || !Bun.deepEquals(remarks, run.remarks) || count === COMPARED_RUNS_MAX;
  const otherAt =
    run.remarks === undefined
      ? Math.max(notEmpty.before(run.at) ?? 0, withRemarks.before(run.at) ?? 0)
      : (runsBefore(view, historyKey(run), run.at).find(differs)?.at ?? 0);
  const emptySince = all.after(otherAt) ?? run.at;
  const emptyRuns = all.countBefore(run.at) - all.countBefore(emptySince) + 1;
  return emptyRuns > 1 ? { emptyRuns, emptySince } : {};
}

const carriedFields = (
  view: ClusterView,
  run: ScheduledRun,
  { readValue = valueText }: HistoryPage,
): Partial<ScheduleFiring> => ({
  previousResult: readValue(view, run.receivedId),
  storedResult: readValue(view, run.storedId),
});

function firingMessage(view: ClusterView, schedule: Schedule, run: ScheduledRun): ScheduleFiring {
  const time = {
    instant: run.at,
    outcome: firingOutcome(run),
    timezone: zoneOfRun(run) || undefined,
    empty: run.isEmpty,
    missedAfter: missedAfter(view, schedule, run) || undefined,
  };
  if (hasStarted(run)) return { ...time, ...resultFields(view, run), detail: "" };
  const blocked = blockedRun(schedule, run.at);
  const recorded = queuedFor(view, schedule, run.at) ?? run.detail ?? "";
  const detail = (blocked && needsStatus(view, schedule, blocked).detail) || recorded;
  return { ...time, detail, jobs: [], flowState: "" };
}

function resultFields(
  view: ClusterView,
  run: ScheduledRun,
): Omit<ScheduleFiring, "instant" | "outcome" | "detail"> {
  const { state, failedStep, rerunId, replaced } = run;
  const stored = jobsOfRun(view, run);
  // The rerun of some elements stands for its whole array.
  const jobs =
    stored.length > 0
      ? stored.map((job) => ({ id: job.id, state: ownRuns(view, job).state }))
      : rememberedJobs(view, run);
  return {
    state,
    failedStep,
    rerunId,
    jobs,
    retries:
      run.retries ?? (stored.reduce((sum, job) => sum + retriesOf(view, job), 0) || undefined),
    cause: run.cause || undefined,
    version: run.version || undefined,
    flowId: run.flowId || undefined,
    flowState: isFlowRun(run) && state !== "unknown" ? state : "",
    outOfDate: run.outOfDate?.join(", "),
    replaced: replaced && { runs: replaced.map((one) => ({ id: one.runId, state: one.state })) },
    isRepaired: isRunRepaired(view, run) || undefined,
    hasLostFiles: run.hasLostFiles,
    hasOwnValues: run.hasOwnValues,
    isExpired: !jobs.some(({ id }) => view.jobs.has(id as JobId)) || undefined,
    ...(state === "running"
      ? { ...runTimes(view, stored), idleMillis: idleMillis(view, stored) }
      : recordedTimes(run)),
  };
}

const recordedTimes = (
  run: ScheduledRun,
): Pick<ScheduleFiring, "startedAt" | "finishedAt" | "idleMillis"> => ({
  startedAt: run.startedAt ?? undefined,
  finishedAt: run.finishedAt ?? undefined,
  idleMillis: run.idleMillis ?? 0,
});

/** The jobs that a flow started with say nothing about it once it has been rerun. */
function rememberedJobs(view: ClusterView, run: ScheduledRun): ScheduleFiring["jobs"] {
  const { runId, jobCount, rerunId, jobIds = firingIds(runId as JobId, jobCount) } = run;
  if (run.state === "unknown") return jobIds.map((id) => ({ id, state: "" }));
  if (!isFlowRun(run)) return [{ id: rerunId ?? runId, state: run.state }];
  if (rerunId !== undefined) return [];
  return jobIds.map((id) => ({ id, state: (view.jobs.get(id) ?? view.expired(id))?.state ?? "" }));
}

/** Leaves out the times that a backfill has run since. After an edit, it runs other times. */
function missedAfter(view: ClusterView, schedule: Schedule, run: ScheduledRun): number {
  if (run.missed === undefined) return 0;
  const { calendar } = run.missed;
  // The calendar is slow for a long backfill, and every edit of the times sets `startsAt`.
  const hasSameTimes = calendar.startsAt === schedule.startsAt && calendar.except.length === 0;
  const wasMissed = (at: UnixMillis): boolean =>
    hasSameTimes || nextInstant(calendar, (at - 1) as UnixMillis) === at;
  let count = run.missed.count - 1;
  for (const { at, cause } of runsBefore(view, historyKey(run), run.missed.until + 1)) {
    if (at <= run.at || count === 0) break;
    if (cause === "backfill" && wasMissed(at)) count -= 1;
  }
  return count;
}
