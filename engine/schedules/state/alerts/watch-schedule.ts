import { utcTime } from "../../../lib/time/local-time.ts";
import { MISS_CAUSE_LEVEL } from "../../../model/feature-level.ts";
import type { Applying } from "../../../state/applying.ts";
import { pausedMillis } from "../../../state/cluster/pause.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import { flowById } from "../../../state/flows/flow.ts";
import { isSkipped } from "../../../state/jobs/job-kinds.ts";
import { specOf } from "../../../state/jobs/spec-of.ts";
import { countsForRun, currentFlow } from "../../../state/lineage/latest-runs.ts";
import type { MissKind } from "../../model/schedule.ts";
import { raisesAlert } from "../deprecated/leftover-remarks.ts";
import type { FireSchedule, MissCause } from "../fire-schedule.ts";
import { runForJob, runsBefore } from "../runs/read-runs.ts";
import { firingAt } from "../runs/record-firing.ts";
import { historyKey, presentSchedule } from "../runs/run-history.ts";
import { dropOf, hasDoneWork, hasRemark, hasStarted } from "../runs/run-state.ts";
import type { ScheduledRun } from "../runs/scheduled-run.ts";
import { SCHEDULE, type Schedule } from "../schedule.ts";
import {
  dueSince,
  healthOf,
  type Incident,
  noteDrop,
  SCHEDULE_HEALTH,
  unreportedIncidents,
  updateHealth,
} from "./schedule-health.ts";
import { lastStartOf } from "./schedule-jobs.ts";
import { applyAlertChange } from "./set-alerts.ts";

/** Stores the facts that only one entry shows. The leader derives the alerts from them. */

type Misses = { readonly kind: MissKind; readonly count: number };
type Miss = Misses & Pick<Incident, "kind" | "at" | "detail">;

/** Call after a schedule was created, changed, paused, resumed or removed. */
export function noteScheduleChange(applying: Applying, name: string, before?: Schedule): void {
  const { state, at } = applying;
  const schedule = state.records(SCHEDULE).get(name);
  // The next review would no longer find the receivers of these.
  if (before !== undefined && before.principal !== schedule?.principal) {
    for (const incident of unreportedIncidents(healthOf(state, name, at)))
      applyAlertChange(applying, before, { ...incident, state: "firing" });
  }
  if (schedule !== undefined) {
    const isResumed = before?.paused && !schedule.paused;
    updateHealth(
      applying,
      schedule,
      isResumed ? { watchedSince: at, watchedSinceOnClocks: undefined } : {},
    );
  } else if (before !== undefined) {
    const end = { state: "resolved", detail: "the schedule was removed", jobId: "" } as const;
    for (const { kind } of healthOf(state, name, at).alerts)
      applyAlertChange(applying, before, { kind, ...end });
    applying.remove(SCHEDULE_HEALTH, name);
  }
}

/**
 * Call when a job has finished, after the record of its run was updated. Returns whether its
 * failure needs no notification, because `failing` reports it or `overlap: replace` intends it.
 */
export function noteJobEnd(applying: Applying, job: Job): boolean {
  const { state } = applying;
  const run = runForJob(state, job);
  const schedule = run && presentSchedule(state, historyKey(run));
  if (run === undefined || schedule === undefined) return false;
  endStarvation(applying, schedule, job);
  const isReplaced = schedule.overlap === "replace" && wasReplaced(state, job);
  if (!decidesRun(state, job, run) || countsForNoAlert(run)) return isReplaced;
  noteDrop(applying, schedule, { at: run.at, drop: dropOf(run) });
  // The failure of an earlier date says nothing about the current runs.
  const isCurrent = run.at >= schedule.lastAt || schedule.running.includes(job.id);
  if (run.state === "completed") noteCompletion(applying, schedule, { run, isCurrent });
  else if (isCurrent && noteFailure(applying, schedule, job)) return true;
  return isReplaced;
}

function endStarvation(applying: Applying, schedule: Schedule, job: Job): void {
  const { state, at } = applying;
  if (healthOf(state, schedule.id, at).starved && lastStartOf(state, job) !== null)
    updateHealth(applying, schedule, { starved: undefined });
}

/** A run with other parameter values neither begins nor ends an alert. */
export const countsForNoAlert = ({ hasOwnValues }: Job | ScheduledRun): boolean =>
  hasOwnValues === true;

/** The success of an earlier date counts from its own time, so an old backfill ends no alert. */
function noteCompletion(
  applying: Applying,
  schedule: Schedule,
  { run, isCurrent }: { readonly run: ScheduledRun; readonly isCurrent: boolean },
): void {
  const { state, at } = applying;
  const { failedRuns, lastSuccessAt, incidents, isFailureMailed } = healthOf(
    state,
    schedule.id,
    at,
  );
  const successAt = isCurrent ? at : run.at;
  const hasWorked = hasDoneWork(run) && !hasRemark(run, "empty-rerun");
  if (hasWorked && successAt > (lastSuccessAt ?? 0))
    updateHealth(applying, schedule, { lastSuccessAt: successAt });
  // Any success is later than 0, so a repair ends `leftovers` although its time is earlier.
  const passed = incidents?.map((one) => (one.kind === "leftovers" ? { ...one, at: 0 } : one));
  if (passed && hasWorked && !run.hasOwnValues && !run.remarks?.some(raisesAlert))
    updateHealth(applying, schedule, { incidents: passed });
  const isLatest = () => isCurrent || runsBefore(state, schedule).find(hasStarted)?.at === run.at;
  if (failedRuns && (hasWorked || isResetByEmptyRun(schedule, failedRuns)) && isLatest())
    updateHealth(applying, schedule, { failedRuns: undefined });
  if (isFailureMailed && isLatest())
    updateHealth(applying, schedule, { isFailureMailed: undefined });
}

/** Only an active alert is. Otherwise a poll that fails whenever it has work would never alert. */
const isResetByEmptyRun = ({ failingRuns = 1 }: Schedule, failedRuns: readonly number[]): boolean =>
  failedRuns.length >= failingRuns;

/** False if a backfill, a full rerun of its flow or a rerun of the job has replaced it. */
const decidesRun = (view: ClusterView, job: Job, { runId, flowId }: ScheduledRun): boolean =>
  job.scheduled?.runId === runId &&
  countsForRun(view, job) &&
  (currentFlow(view, job)?.id ?? flowId) === flowId;

/** The steps and reruns of one time count once. */
function noteFailure(applying: Applying, schedule: Schedule, job: Job): boolean {
  const { alertFailing, failingRuns = 1, paused, principal } = schedule;
  const failsRun =
    job.state === "failed"
      ? !specOf(job.spec).allowFailure
      : job.state === "cancelled" && !isSkipped(job);
  // After a takeover, the alert would go to the receivers of another user.
  if (!failsRun || !alertFailing || paused || job.principal !== principal) return false;
  const health = healthOf(applying.state, schedule.id, applying.at);
  const at = job.scheduled?.at ?? applying.at;
  const failedRuns = [...new Set(health.failedRuns).add(at)].slice(-failingRuns);
  updateHealth(applying, schedule, { failedRuns });
  if (failedRuns.length < failingRuns) return true;
  const series = failingRuns > 1 ? `${failingRuns} runs in a row did not succeed; ` : "";
  const detail = `${series}job ${job.id} ${job.state}; further failures are not reported until a run succeeds`;
  // The first failure is the cause of those that follow it.
  const first = unreportedIncidents(health).find(({ kind }) => kind === "failing");
  noteIncident(applying, schedule, first ?? { kind: "failing", at, detail, jobId: job.id });
  return true;
}

/** Call after a firing was decided. `before` is the schedule as it was before this entry. */
export function noteFiring(
  applying: Applying,
  before: Schedule,
  command: FireSchedule & { readonly wasStarved: boolean },
): void {
  const { state } = applying;
  // The caller of a manual run sees its outcome.
  if (command.cause === "asked") return;
  const { instant } = command;
  const { outcome, detail: why } =
    firingAt(state, state.records(SCHEDULE).get(before.id) ?? before, instant) ?? {};
  if (command.wasStarved) {
    if (outcome === "skipped") countMisses(applying, before, { kind: "stuck", count: 1 });
  }
  noteMissedTimes(applying, before, command);
  if (outcome !== "refused") return;
  const detail = `the run of ${utcTime(instant)} was refused: ${why}`;
  noteMiss(applying, before, { kind: "refused", count: 1, at: instant, detail });
}

/**
 * A time that a pause has delayed was not meant to run. The leader decides that, because apply knows
 * only the cluster's time. Below `MISS_CAUSE_LEVEL`, apply takes it for that of the clocks.
 */
export function missCauseOf(
  { state, at }: Applying,
  { id }: Schedule,
  { missedAt, missCause }: { readonly missedAt: number } & Pick<FireSchedule, "missCause">,
): MissCause {
  if (missCause !== undefined && state.featureLevel >= MISS_CAUSE_LEVEL) return missCause;
  if (missedAt < dueSince(healthOf(state, id, at))) return "schedule-paused";
  return pausedMillis(state, missedAt, at) > 0 ? "cluster-paused" : "late";
}

function noteMissedTimes(applying: Applying, before: Schedule, command: FireSchedule): void {
  const { instant, missedAt, missedCount: count = 1, jobIds } = command;
  if (missedAt === null || missedAt <= before.lastAt) return;
  if (missCauseOf(applying, before, { ...command, missedAt }) !== "late") return;
  const later = count > 1 ? ` and ${count - 1} more` : "";
  const detail = `missed the run of ${utcTime(missedAt)}${later}: it could not be started in time`;
  const at = jobIds.length === 0 ? instant : missedAt;
  noteMiss(applying, before, { kind: "missed", count, at, detail });
}

/** Counts the runs that did not start. */
export function noteMiss(applying: Applying, schedule: Schedule, miss: Miss): void {
  const { kind, at, detail } = miss;
  countMisses(applying, schedule, miss);
  noteIncident(applying, schedule, { kind, at, detail, jobId: "" });
}

/** Unlike `noteMiss`, it begins no alert. */
export function countMisses(applying: Applying, schedule: Schedule, { kind, count }: Misses): void {
  const { misses } = healthOf(applying.state, schedule.id, applying.at);
  updateHealth(applying, schedule, { misses: { ...misses, [kind]: misses[kind] + count } });
}

/** The leader's next review begins its alert, unless that is active. */
export function noteIncident(
  applying: Applying,
  schedule: Schedule,
  incident: Omit<Incident, "index">,
): void {
  const { incidents = [] } = healthOf(applying.state, schedule.id, applying.at);
  const others = incidents.filter(({ kind }) => kind !== incident.kind);
  updateHealth(applying, schedule, {
    incidents: [...others, { ...incident, index: applying.index }],
  });
}

const wasReplaced = (view: ClusterView, { state, cancelledBy, links }: Job): boolean =>
  state === "cancelled" && !cancelledBy && !flowById(view, links?.flow ?? "")?.progress?.timedOut;
