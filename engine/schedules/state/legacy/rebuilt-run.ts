import type { JobId, UnixMillis } from "../../../model/ids.ts";
import { isFull, newestWithin } from "../../../model/limits.ts";
import { predatesRestore } from "../../../state/cluster/restored-index.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import { FLOW, flowById } from "../../../state/flows/flow.ts";
import { elementId } from "../../../state/jobs/element-id.ts";
import type { ScheduleKey } from "../../../state/jobs/schedule-link.ts";
import { specOf } from "../../../state/jobs/spec-of.ts";
import { familyOf } from "../../../state/lineage/find-lineage.ts";
import { isPartialRerun, lastFlow } from "../../../state/lineage/flow-chain.ts";
import { isRerun } from "../../../state/lineage/run.ts";
import { perState } from "../../../state/per-state.ts";
import { SortedChunks } from "../../../state/store/sorted-chunks.ts";
import { SCHEDULE_HEALTH } from "../alerts/schedule-health.ts";
import { BACKFILL } from "../backfill.ts";
import { definitionVersion } from "../runs/definition-version.ts";
import { historyId, historyKey, presentSchedule } from "../runs/run-history.ts";
import { flowResult, jobResult, type RunResult, withResult } from "../runs/run-result.ts";
import {
  blankRun,
  type HistoryKey,
  type RunState,
  type ScheduledRun,
} from "../runs/scheduled-run.ts";
import type { Firing, Schedule } from "../schedule.ts";
import { backfilledUntil, mayReplaceFiring, mayReplaceStored } from "./deleted-backfill.ts";
import { type RunOutcome, stateWithoutFlow } from "./run-outcome-8.ts";
import { type StoredRun, storedRunsAt } from "./stored-runs.ts";
import { UNSTARTED_RUN } from "./unstarted-run.ts";

/** The record of a time, from what the levels below `RUN_RECORDS_LEVEL` have kept of it. */
export function rebuiltRun(
  view: ClusterView,
  key: HistoryKey,
  at: UnixMillis,
): ScheduledRun | undefined {
  return fromStoredJobs(view, key, at) ?? fromFiring(view, key, at);
}

export function rebuiltTimeBefore(
  view: ClusterView,
  key: HistoryKey,
  before: number,
): UnixMillis | undefined {
  const stored = view.scheduledJobs(key).times.before(before);
  const other = timesWithoutJobs(view, key).before(before);
  return (other ?? 0) > (stored ?? 0) ? other : stored;
}

/** Backfills, and runs before the recent firings, were forgotten together with their jobs. */
export function unknownUntilBefore9(view: ClusterView, key: HistoryKey): number {
  const { history = [], lastAt = view.appliedAt } = presentSchedule(view, key) ?? {};
  const times = history.map(({ instant }) => Math.max(0, instant - 1));
  // Firings are in the order of their decisions, so a run that waited can have displaced later times.
  const forgottenUntil = isFull("recentFirings", times.length)
    ? Math.max(lastAt, ...times)
    : Math.min(lastAt, ...times);
  return Math.max(forgottenUntil, backfilledUntil(view, key));
}

/** A job of the latest time, which is all that shows the owner and zone of a removed schedule. */
export function latestScheduledJob(view: ClusterView, key: ScheduleKey): Job | undefined {
  const { byTime, times } = view.scheduledJobs(key);
  const latest = times.before(Number.POSITIVE_INFINITY);
  const [jobId] = (latest && byTime.get(latest)) || [];
  return jobId && view.jobs.get(jobId);
}

/** For a flow whose record newer flows have evicted. */
export function resultWithoutFlow(
  view: ClusterView,
  outcome: RunOutcome,
  run: ScheduledRun,
): RunResult {
  const { runId, jobCount } = run;
  const {
    state,
    flowId = "",
    jobs,
  } = outcome.jobs.length < jobCount ? withKeptSteps(view, outcome, run) : outcome;
  const failed = jobs.find((job) => job.state === "failed" && !specOf(job.spec).allowFailure);
  return {
    state: knownState(state),
    flowId,
    failedStep: failed && specOf(failed.spec).name,
    rerunId: flowId === runId ? jobs.findLast((job) => isRerun(job))?.id : flowId,
    jobs: jobs.length < jobCount ? [...jobs, undefined] : jobs,
  };
}

/** Without its record, a partial rerun looks like a full one that lacks the steps that it kept. */
function withKeptSteps(
  view: ClusterView,
  outcome: RunOutcome,
  { runId, jobCount }: ScheduledRun,
): RunOutcome {
  const ids = Array.from({ length: jobCount }, (_, position) => elementId(runId, position));
  const hasSameSteps = outcome.jobs.every(({ scheduled }) => scheduled?.jobCount === jobCount);
  if (!hasSameSteps || !ids.every((id) => view.jobs.has(id) || view.expired(id))) return outcome;
  const lineages = ids.flatMap((id) => familyOf(view, id).lineages.at(-1) ?? []);
  const jobs = lineages.flatMap((lineage) => lineage.latest().job ?? []);
  const state = stateWithoutFlow(view, lineages, jobCount);
  // A tombstone does not show whether its job was allowed to fail.
  const isCertain = state === "completed" || jobs.length === jobCount;
  return {
    ...outcome,
    jobs,
    state: outcome.state === "expired" && isCertain ? state : outcome.state,
  };
}

const knownState = (state: RunOutcome["state"]): RunState =>
  state === "expired" ? "unknown" : state;

function fromStoredJobs(
  view: ClusterView,
  key: HistoryKey,
  at: UnixMillis,
): ScheduledRun | undefined {
  const runs = storedRunsAt(view, key, at);
  const newest = runs.at(-1);
  if (!newest?.first.scheduled) return undefined;
  const { id: runId, first, cause = "" } = newest;
  const { timezone, jobCount } = newest.first.scheduled;
  const schedule = presentSchedule(view, key);
  const isUnchanged =
    schedule !== undefined && first.submittedIndex > schedule.revision && !isRerun(first);
  const replaced = runs
    .slice(0, -1)
    .map(({ id, state }) => ({ runId: id, state: knownState(state) }));
  const run: ScheduledRun = {
    ...blankRun(key, at),
    timezone,
    cause,
    version: isUnchanged ? definitionVersion(schedule) : "",
    runId,
    jobCount,
    submittedAt: first.submittedAt,
    replaced: replaced.length === 0 ? undefined : newestWithin("replacedRuns", replaced),
    hasOwnValues: first.hasOwnValues || undefined,
  };
  const rebuilt = withResult(view, run, storedResult(view, newest, run));
  if (!mayReplaceStored(view, rebuilt, runs))
    return rebuilt.state === "unknown" ? withLastSuccess(view, rebuilt) : rebuilt;
  if (rebuilt.state === "completed" && isLastSuccess(view, rebuilt)) return rebuilt;
  return withLastSuccess(view, {
    ...blankRun(key, at),
    timezone,
    replaced: newestWithin("replacedRuns", [...replaced, { runId, state: rebuilt.state }]),
  });
}

const withLastSuccess = (view: ClusterView, run: ScheduledRun): ScheduledRun =>
  isLastSuccess(view, run)
    ? { ...run, state: "completed", detail: undefined, failedStep: undefined }
    : run;

/** A backfill or a rerun that failed after the next time had come did not clear `succeededFor`. */
function isLastSuccess(view: ClusterView, run: ScheduledRun): boolean {
  const schedule = presentSchedule(view, historyKey(run));
  if (schedule === undefined || succeededFor(view, schedule) !== run.at) return false;
  if (run.at >= schedule.lastAt) return true;
  const jobIds = rememberedFiring(view, schedule, run.at)?.jobIds;
  // Nothing leads from this time to its reruns.
  if (jobIds === undefined && !view.scheduledJobs(schedule).byTime.has(run.at)) return false;
  if (run.cause === "backfill" || jobIds?.some((id) => hasFailedRerun(view, id))) return false;
  return !mayReplaceFiring(view, { ...run, state: "completed" });
}

function hasFailedRerun(view: ClusterView, id: JobId): boolean {
  const last = familyOf(view, id).lineages.at(-1)?.latest();
  return last !== undefined && last.latest.id !== id && last.state !== "completed";
}

function storedResult(view: ClusterView, stored: StoredRun, run: ScheduledRun): RunResult {
  if (stored.flowId === undefined) return jobResult(view, stored.first.id, run.runId);
  const flow = flowById(view, stored.flowId);
  return flow === undefined
    ? resultWithoutFlow(view, stored, run)
    : flowResult(view, flow, run.runId);
}

function fromFiring(view: ClusterView, key: HistoryKey, at: UnixMillis): ScheduledRun | undefined {
  const schedule = presentSchedule(view, key);
  const firing = rememberedFiring(view, key, at);
  const hasCompleted = schedule !== undefined && succeededFor(view, key) === at;
  if (firing === undefined && !hasCompleted) return undefined;
  // A change of the time zone also sets `startsAt`.
  const timezone = schedule !== undefined && at >= schedule.startsAt ? schedule.timezone : "";
  let run: ScheduledRun = { ...blankRun(key, at), timezone };
  if (firing?.outcome === "started") run = fromTombstones(view, run, firing);
  else if (firing !== undefined) run = { ...run, state: firing.outcome, detail: firing.detail };
  if (isLastSuccess(view, run)) return withLastSuccess(view, run);
  run = withManualCause(run, schedule);
  return mayReplaceFiring(view, run) ? blankRun(key, at) : run;
}

function withManualCause(run: ScheduledRun, schedule: Schedule | undefined): ScheduledRun {
  const { at } = run;
  if (schedule?.manualWaiting?.includes(at)) return { ...run, cause: "manual" };
  return schedule?.withOwnValues?.includes(at)
    ? { ...run, cause: "manual", hasOwnValues: true }
    : run;
}

function rememberedFiring(
  view: ClusterView,
  key: HistoryKey,
  instant: UnixMillis,
): Firing | undefined {
  const { history = [], waiting = [], blocked = [] } = presentSchedule(view, key) ?? {};
  const recent = history.find((one) => one.instant === instant);
  if (waiting.includes(instant) || blocked.some(({ at }) => at === instant)) {
    return { instant, outcome: "waiting", jobIds: [], detail: recent?.detail || "earlier runs" };
  }
  if (recent?.outcome === "waiting")
    return { ...recent, outcome: "skipped", detail: "a later run replaced it" };
  const older = view.records(UNSTARTED_RUN).get(`${key.id} ${instant}`);
  return recent ?? (older?.createdIndex === key.createdIndex ? older.firing : undefined);
}

/** Also for the jobs from below `PIPELINES_LEVEL`, which are stored without a link. */
function fromTombstones(view: ClusterView, blank: ScheduledRun, { jobIds }: Firing): ScheduledRun {
  const [first = ""] = jobIds;
  const flowId = flowsByFirstJob(view).get(first) ?? "";
  const runId = jobIds.length === 1 ? first : flowId;
  const run = {
    ...blank,
    runId,
    flowId,
    jobCount: jobIds.length,
    jobIds: runId === "" ? jobIds : undefined,
  };
  if (!jobIds.every((id) => view.jobs.has(id) || view.expired(id))) return run;
  const result = deletedResult(view, run, jobIds);
  if (result === undefined) return run;
  const isFailure = result.state === "failed" || result.state === "cancelled";
  return isFailure && mayBeReplaced(view, run) ? run : withResult(view, run, result);
}

function deletedResult(
  view: ClusterView,
  { runId, flowId }: ScheduledRun,
  jobIds: readonly JobId[],
): RunResult | undefined {
  // The tombstones do not show the graph of a full rerun.
  if (jobIds.some((id) => familyOf(view, id).lineages.length > 1)) return undefined;
  const flow = flowById(view, runId);
  if (flow !== undefined) return flowResult(view, lastFlow(view, flow), runId);
  const steps = jobIds.map((id) => jobResult(view, id, id));
  if (steps.length === 1) return steps[0];
  const isCompleted = steps.every(({ state }) => state === "completed");
  return isCompleted
    ? { state: "completed", flowId, jobs: steps.flatMap(({ jobs }) => jobs) }
    : undefined;
}

/** Only the success of the latest time was remembered after a backfill, and a restore forgets backfills. */
function mayBeReplaced(view: ClusterView, run: ScheduledRun): boolean {
  const { lastAt = Number.POSITIVE_INFINITY } = presentSchedule(view, historyKey(run)) ?? {};
  const isLatest = run.at >= lastAt && run.at > (succeededFor(view, historyKey(run)) ?? 0);
  return (
    !isLatest &&
    (view.records(BACKFILL).has(run.schedule) || predatesRestore(view, run.createdIndex))
  );
}

const succeededFor = (view: ClusterView, { id }: HistoryKey): UnixMillis | undefined =>
  view.records(SCHEDULE_HEALTH).get(id)?.succeededFor;

const flowsByFirstJob = perState((view): ReadonlyMap<string | undefined, string> => {
  const flows = view
    .records(FLOW)
    .values()
    .filter((flow) => flow.schedule !== "" && !isPartialRerun(flow));
  return new Map(flows.map(({ id, jobs }) => [jobs[0]?.jobId, id]));
});
const unstartedRuns = perState((view) =>
  Map.groupBy(view.records(UNSTARTED_RUN).values(), ({ schedule }) => schedule),
);
const knownTimes = perState(() => new Map<string, SortedChunks<UnixMillis, number>>());

function timesWithoutJobs(view: ClusterView, key: HistoryKey): SortedChunks<UnixMillis, number> {
  const known = knownTimes(view).get(historyId(key));
  if (known !== undefined) return known;
  const schedule = presentSchedule(view, key);
  const { history = [], waiting = [], blocked = [] } = schedule ?? {};
  const older = (unstartedRuns(view).get(key.id) ?? []).filter(
    ({ createdIndex }) => createdIndex === key.createdIndex,
  );
  const times = new SortedChunks<UnixMillis, number>((a, b) => a - b);
  for (const { instant } of [...older.map(({ firing }) => firing), ...history])
    times.insert(instant);
  for (const at of [
    ...waiting,
    ...blocked.map((run) => run.at),
    schedule && succeededFor(view, key),
  ]) {
    if (at !== undefined) times.insert(at);
  }
  knownTimes(view).set(historyId(key), times);
  return times;
}
