import { utcTime } from "../../../lib/time/local-time.ts";
import {
  PERSONAL_LEVEL,
  PIPELINES_LEVEL,
  RUN_RECORDS_LEVEL,
} from "../../../model/feature-level.ts";
import type { NodeId } from "../../../model/ids.ts";
import type { MissKind } from "../../../model/schedule.ts";
import { healthOf, SCHEDULE_HEALTH } from "../../alerts/schedule-health.ts";
import { lastStartOf, scheduleJobs } from "../../alerts/schedule-jobs.ts";
import type { Applying } from "../../applying.ts";
import { pausedMillis } from "../../cluster/pause.ts";
import type { ClusterView, Job } from "../../cluster-state.ts";
import { isJobFinished } from "../../jobs/attempts/attempt-lifecycle.ts";
import { countsForRun, currentFlow } from "../../lineage/latest-runs.ts";
import { runForJob, runsBefore } from "../../runs/read-runs.ts";
import { firingAt } from "../../runs/record-firing.ts";
import { tasksOf } from "../../runs/run-attempts.ts";
import { historyKey, presentSchedule } from "../../runs/run-history.ts";
import { hasRemark, hasStarted } from "../../runs/run-state.ts";
import type { ScheduledRun } from "../../runs/scheduled-run.ts";
import type { FireSchedule } from "../../schedules/fire-schedule.ts";
import { type Firing, SCHEDULE, type Schedule } from "../../schedules/schedule.ts";
import { noteJobEndBefore9 } from "../alert-at-job-end.ts";
import { changeAlert } from "./change-alert.ts";
import { noteFailure, noteRecovery } from "./failing-alert.ts";
import { hungRun } from "./hung-run.ts";
import { reviewAlerts } from "./review-alerts.ts";

/** Call after a schedule was created, changed, paused, resumed or removed. */
export function noteScheduleChangeBefore12(
  applying: Applying,
  name: string,
  before?: Schedule,
): void {
  const { state, at } = applying;
  if (state.featureLevel < PIPELINES_LEVEL) return;
  const schedule = state.records(SCHEDULE).get(name);
  const health = healthOf(state, name, at);
  if (schedule !== undefined) {
    const isResumed = before?.paused === true && !schedule.paused;
    if (isResumed) applying.put(SCHEDULE_HEALTH, { ...health, watchedSince: at });
    reviewAlerts(applying, schedule);
  } else if (before !== undefined) {
    const detail = "the schedule was removed";
    for (const alert of health.alerts) {
      changeAlert(applying, before, { ...alert, schedule: name, state: "resolved", detail });
    }
    applying.remove(SCHEDULE_HEALTH, name);
  }
}

/**
 * Call when a job has finished, after the record of its run was updated. Returns whether the alert
 * `failing` reports this job.
 */
export function noteJobEndBefore12(applying: Applying, job: Job): boolean {
  const { state, at } = applying;
  if (state.featureLevel < RUN_RECORDS_LEVEL) return noteJobEndBefore9(applying, job);
  const run = runForJob(state, job);
  const schedule = run && presentSchedule(state, historyKey(run));
  if (run === undefined || schedule === undefined || !decidesRun(state, job, run)) return false;
  // The success of an earlier date says nothing about the current runs.
  if (run.at < schedule.lastAt && !schedule.running.includes(job.id)) {
    noteEarlierRunEnd(applying, schedule, { job, run });
    return false;
  }
  if (run.state !== "completed") return noteFailure(applying, schedule, job);
  const health = healthOf(state, schedule.id, at);
  if (health.lastSuccessAt !== at && !run.isEmpty && !hasRemark(run, "empty-rerun"))
    applying.put(SCHEDULE_HEALTH, { ...health, lastSuccessAt: at });
  noteRecovery(applying, schedule, job);
  reviewAlerts(applying, schedule);
  return false;
}

function noteEarlierRunEnd(
  applying: Applying,
  schedule: Schedule,
  { job, run }: { readonly job: Job; readonly run: ScheduledRun },
): void {
  const isRepair =
    run.state === "completed" &&
    runsBefore(applying.state, schedule).find(hasStarted)?.at === run.at;
  if (isRepair) noteRecovery(applying, schedule, job);
  // It can meet a deadline, and a backfill's next run may start before the leader's next review.
  if (schedule.doneBy !== undefined) reviewAlerts(applying, schedule);
}

/** False if a backfill, a full rerun of its flow or a rerun of the job has replaced it. */
const decidesRun = (view: ClusterView, job: Job, { runId, flowId }: ScheduledRun): boolean =>
  job.scheduled?.runId === runId &&
  countsForRun(view, job) &&
  (currentFlow(view, job)?.id ?? flowId) === flowId;

type Decided = Omit<Firing, "jobIds">;

type Miss = { readonly kind: MissKind; readonly count: number; readonly detail: string };

/** Call after a firing was decided. `before` is the schedule as it was before this entry. */
export function noteFiringBefore12(
  applying: Applying,
  before: Schedule,
  command: FireSchedule,
): void {
  const { state } = applying;
  const schedule = state.records(SCHEDULE).get(before.id);
  if (state.featureLevel < PIPELINES_LEVEL || schedule === undefined) return;
  // The firing has dropped the finished jobs from `running`, and one of them may end an alert.
  reviewAlerts(applying, { ...schedule, running: before.running });
  // The caller of a manual run sees its outcome.
  if (command.cause === "asked") return;
  const firing = firingAt(state, schedule, command.instant);
  const misses = [
    missedTimes(applying, before, command),
    firing?.outcome === "refused" ? rejectedRun(firing) : null,
    firing !== undefined && command.cause === "due"
      ? (stuckRun(applying, before, firing) ?? interruptedRun(applying, before, firing))
      : null,
    command.cause === "needs" ? unmetNeed(schedule, command) : null,
  ];
  for (const miss of misses) if (miss !== null) noteMissBefore12(applying, schedule, miss);
  const detail = hungRun(applying, schedule);
  if (detail !== null) noteMissBefore12(applying, schedule, { kind: "stuck", count: 0, detail });
}

/** Counts the runs that did not start, and begins their alert. */
export function noteMissBefore12(applying: Applying, schedule: Schedule, miss: Miss): void {
  const { state, at } = applying;
  const { kind, count, detail } = miss;
  const health = healthOf(state, schedule.id, at);
  const counted = { ...health.misses, [kind]: health.misses[kind] + count };
  applying.put(SCHEDULE_HEALTH, { ...health, misses: counted });
  if (health.alerts.some((alert) => alert.kind === kind)) return;
  const event = { kind, since: at, detail, schedule: schedule.id, state: "firing" } as const;
  changeAlert(applying, schedule, event);
}

function missedTimes(
  { state, at }: Applying,
  { id, lastAt }: Schedule,
  { missedAt, missedCount = 1 }: FireSchedule,
): Miss | null {
  if (missedAt === null || missedAt <= lastAt) return null;
  // Times that passed while the schedule or the cluster was paused were not meant to run.
  if (missedAt < healthOf(state, id, at).watchedSince) return null;
  if (pausedMillis(state, missedAt, at) > 0) return null;
  const later = missedCount > 1 ? ` and ${missedCount - 1} more` : "";
  const detail = `missed the run of ${utcTime(missedAt)}${later}: it could not be started in time`;
  return { kind: "missed", count: missedCount, detail };
}

/** From `NEEDS_LEVEL` on, the review of the alerts has already reported it. */
function unmetNeed({ blocked }: Schedule, { instant }: FireSchedule): Miss | null {
  const run = blocked?.find(({ at }) => at === instant);
  if (run === undefined) return null;
  const detail = `the run of ${utcTime(instant)} is waiting for ${run.reported}`;
  return { kind: "stuck", count: 0, detail };
}

const rejectedRun = ({ instant, detail }: Decided): Miss => ({
  kind: "refused",
  count: 1,
  detail: `the run of ${utcTime(instant)} was refused: ${detail}`,
});

/** A run is due while the previous one waits for a node. Only a skipped run counts as lost. */
function stuckRun(applying: Applying, before: Schedule, firing: Decided): Miss | null {
  const { state, index } = applying;
  const { instant, outcome } = firing;
  // The previous run has not had a whole period in which to start.
  if (pausedMillis(state, before.lastAt, applying.at) > 0) return null;
  const jobs = scheduleJobs(state, before).filter(({ submittedIndex }) => submittedIndex < index);
  // `overlap: replace` has cancelled the previous run in this entry.
  const live = jobs.filter((job) => !isJobFinished(job) || job.updatedIndex === index);
  const job = live.find(({ reason }) => reason !== "blocked") ?? live[0];
  if (job === undefined || outcome === "missed" || !live.every((one) => isWaiting(applying, one)))
    return null;
  const waits = `job ${job.id} of the previous run`;
  if (outcome === "skipped") {
    const detail = `skipped the run of ${utcTime(instant)}: ${waits} is still waiting to start`;
    return { kind: "stuck", count: 1, detail };
  }
  // Runs that are caught up are submitted together, so none of them has had time to start.
  if (job.submittedAt >= instant) return null;
  if (outcome === "started" && jobs.some((one) => lastStartOf(state, one) !== null)) return null;
  const detail = `the run of ${utcTime(instant)} was due, but ${waits} had not started`;
  return { kind: "stuck", count: 0, detail };
}

/**
 * A run is due while the previous one has made no progress since its node stopped. An array or a job
 * with `on_lost: wait` is still `running` then, and a personal worker raises no node alert.
 */
function interruptedRun(applying: Applying, before: Schedule, firing: Decided): Miss | null {
  const { state, index, at } = applying;
  const { instant, outcome } = firing;
  if (state.featureLevel < PERSONAL_LEVEL || outcome === "missed") return null;
  if (pausedMillis(state, before.lastAt, at) > 0) return null;
  const steps = scheduleJobs(state, before).filter(
    (job) => job.submittedIndex < index && !isJobFinished(job),
  );
  const jobs = steps
    .flatMap((job) => (job.links?.elements ? [...state.relations.liveElements(job.id)] : job.id))
    .flatMap((jobId) => state.jobs.get(jobId) ?? []);
  const isHalted = (job: Job) => isWaiting(applying, job) || lostNodeOf(state, job) !== null;
  if (!jobs.every(isHalted)) return null;
  // The order of `liveElements` can differ between servers.
  const [nodeId] = [
    ...jobs.flatMap((job) => lostNodeOf(state, job) ?? []).sort(),
    ...steps.flatMap((step) => stoppedNodeOf(state, step) ?? []).sort(),
  ];
  if (nodeId === undefined) return null;
  const cause = `the previous run has lost its node ${nodeId}`;
  return outcome === "skipped"
    ? { kind: "stuck", count: 1, detail: `skipped the run of ${utcTime(instant)}: ${cause}` }
    : { kind: "stuck", count: 0, detail: `the run of ${utcTime(instant)} was due, but ${cause}` };
}

/** The node of the job's last attempt, if that node is lost. */
function lostNodeOf(view: ClusterView, job: Job): NodeId | null {
  const attempt = view.attemptsOf(job.id).at(-1);
  return attempt && view.nodes.get(attempt.nodeId)?.liveness === "lost" ? attempt.nodeId : null;
}

/** The node of the last assigned element of an array, if that node takes no more jobs. */
function stoppedNodeOf(view: ClusterView, job: Job): NodeId | null {
  if (!job.links?.elements) return null;
  const last = tasksOf(view, job).findLast(({ id }) => view.attemptsOf(id).length > 0);
  const nodeId = last && view.attemptsOf(last.id).at(-1)?.nodeId;
  if (nodeId === undefined) return null;
  const node = view.nodes.get(nodeId);
  return node?.liveness === "alive" && node.drain === null ? null : nodeId;
}

/** A working node acknowledges an assignment much sooner, even if it then has to pull an image. */
const PICKUP_MILLIS_MAX = 10_000;

function isWaiting({ state, at }: Applying, job: Job): boolean {
  if (job.links?.elements != null) return lastStartOf(state, job) === null;
  if (job.state === "pending") return job.reason !== "backoff";
  const attempt = state.attemptsOf(job.id).at(-1);
  if (attempt?.state === "assigned") return at - attempt.assignedAt >= PICKUP_MILLIS_MAX;
  return job.state === "cancelled";
}
