import { isRunRepaired } from "../../api/history/repairs.ts";
import { flowFailure } from "../../api/reruns/failed-run.ts";
import { localTime } from "../../lib/time/local-time.ts";
import { awaitsApproval } from "../../model/jobs/approval.ts";
import { rejectionText } from "../../model/notes/rejection-text.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { flowById } from "../../state/flows/flow.ts";
import { qualifier, type ScheduleState } from "../model/schedule-state.ts";
import { healthOf } from "../state/alerts/schedule-health.ts";
import { runAt, runsBefore } from "../state/runs/read-runs.ts";
import { jobsOfRun } from "../state/runs/run-jobs.ts";
import { obstacleOf, outcomeOf } from "../state/runs/run-outcome.ts";
import { isEarly } from "../state/runs/run-state.ts";
import type { ScheduledRun } from "../state/runs/scheduled-run.ts";
import type { Schedule } from "../state/schedule.ts";
import { pastFailure } from "./past-failures.ts";
import { queuedFor } from "./queued-run.ts";
import { remarksOfRun } from "./remark-messages.ts";

/** `run` is the one that decides the state. */
export type StateFinding = {
  readonly state: ScheduleState;
  readonly reason: string;
  readonly run?: ScheduledRun;
};

/** Limit on the records that are searched for the latest result, and on the unfinished jobs. */
const RECORDS_MAX = 200;

/** The first word that applies to a schedule. Every client shows this one (ADR-0132). */
export function scheduleState(view: ClusterView, schedule: Schedule): StateFinding {
  const { alerts } = healthOf(view, schedule.id, view.appliedAt);
  const names = alerts.map(({ kind }) => kind).join(", ");
  const latest = standingFailure(view, schedule);
  const failed = latest ?? pastFailure(view, schedule);
  if (failed !== undefined) {
    const cause = [!latest && pastRunName(failed), failureText(view, failed)].filter(Boolean);
    const reason = [cause.join(", "), names && `alerts: ${names}`].filter(Boolean).join("; ");
    return { state: "failed", reason, run: failed };
  }
  if (names !== "") return { state: "alerting", reason: names };
  const active = activity(view, schedule);
  if (active !== undefined) return active;
  if (schedule.paused) return { state: "paused", reason: "" };
  const run = regularRuns(view, schedule).find(outcomeOf);
  return run === undefined ? { state: "new", reason: "" } : { ...resultOf(view, run), run };
}

/** Newest first. A run with its own parameter values, or one that started early, says nothing about the schedule. */
export const regularRuns = (view: ClusterView, schedule: Schedule) =>
  runsBefore(view, schedule)
    .filter((run) => !isEarly(schedule, run))
    .take(RECORDS_MAX)
    .filter(isRegular);

export const isRegular = ({ hasOwnValues }: ScheduledRun): boolean => hasOwnValues !== true;

/**
 * A failure stands until a later run has completed. A cancellation stands only until the next run
 * starts, because `overlap: replace` cancels a run for that purpose.
 */
export function standingFailure(view: ClusterView, schedule: Schedule): ScheduledRun | undefined {
  const tried = () =>
    regularRuns(view, schedule).filter(({ state }) => state !== "skipped" && state !== "missed");
  const decisive = tried().find((run) => run.state !== "cancelled" && outcomeOf(run));
  if (outcomeOf(decisive) === "failed") return decisive;
  const [latest] = tried();
  return latest?.state === "cancelled" ? latest : undefined;
}

/** `backfill of 2026-12-24` */
const pastRunName = ({ cause, at, timezone }: ScheduledRun): string =>
  `${cause === "backfill" ? cause : "rerun"} of ${localTime(at, timezone || "UTC").slice(0, "YYYY-MM-DD".length)}`;

export function failureText(view: ClusterView, run: ScheduledRun): string {
  const { state, failedStep, flowId, detail = "" } = run;
  if (state === "refused") return `rejected: ${rejectionText(detail)}`;
  if (state === "failed" && failedStep !== undefined) return `step ${failedStep}`;
  if (state === "failed") return flowFailure(view, flowById(view, flowId))?.reason ?? "";
  return state === "cancelled" ? state : "being rerun";
}

/** The newest run that is running, or else the oldest one that waits. */
export function activity(
  view: ClusterView,
  schedule: Schedule,
): Required<StateFinding> | undefined {
  const unfinished = unfinishedRuns(view, schedule);
  const run = unfinished.findLast((one) => waitOf(view, schedule, one) === "") ?? unfinished[0];
  if (run === undefined) return undefined;
  const reason = waitOf(view, schedule, run);
  return { state: reason === "" ? "running" : "waiting", reason, run };
}

/** Oldest first. They can be far back, because each time that they have blocked has a record. */
export function unfinishedRuns(view: ClusterView, schedule: Schedule): readonly ScheduledRun[] {
  const { waiting, blocked = [] } = schedule;
  const started = view
    .scheduledJobs(schedule)
    .unfinished.values()
    .take(RECORDS_MAX)
    .flatMap((id) => [view.jobs.get(id)?.scheduled?.at].filter((at) => at !== undefined));
  return [...new Set([...started, ...waiting, ...blocked.map(({ at }) => at)])]
    .sort((a, b) => a - b)
    .flatMap((at) => runAt(view, schedule, at) ?? [])
    .filter((run) => isRegular(run) && (run.state === "running" || run.state === "waiting"));
}

/** What follows "waiting" for an unfinished run; empty if one of its jobs is running. */
export function waitOf(view: ClusterView, schedule: Schedule, run: ScheduledRun): string {
  if (run.state === "waiting")
    return `for ${queuedFor(view, schedule, run.at) ?? (run.detail || "an earlier run")}`;
  const jobs = jobsOfRun(view, run);
  if (jobs.some(({ state }) => state === "running" || state === "assigned")) return "";
  return jobs.some(awaitsApproval) ? "for approval" : "to start a job";
}

/** Of a run's remarks, only the one that has held it is a reason. The others are notes. */
function resultOf(view: ClusterView, run: ScheduledRun): StateFinding {
  const { state, detail = "" } = run;
  if (state === "missed") return { state: "skipped", reason: "missed" };
  if (state === "skipped") {
    // The detail is the id of a job, or a reason.
    const reason = detail.includes(" ") ? detail : `${detail} was still active`;
    return { state: qualifier(run) ?? state, reason };
  }
  if (state !== "completed") return { state: "failed", reason: failureText(view, run) };
  const [held] = (obstacleOf(run) && remarksOfRun(view, run, false).remarks?.items) ?? [];
  const reason = held?.message ?? (isRunRepaired(view, run) ? "repaired" : "");
  return { state: qualifier(run) ?? state, reason };
}
