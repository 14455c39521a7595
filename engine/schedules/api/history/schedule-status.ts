import { spansOf, waitingSince } from "../../../api/history/job-times.ts";
import { median } from "../../../api/history/median.ts";
import { isRunRepaired } from "../../../api/history/repairs.ts";
import { formatDuration } from "../../../lib/time/format-duration.ts";
import { rejectionText } from "../../../model/notes/rejection-text.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { isAboutTime, type ScheduleStatus } from "../../model/schedule-status.ts";
import { lastSuccess } from "../../state/runs/read-runs.ts";
import { jobsOfRun } from "../../state/runs/run-jobs.ts";
import type { ScheduledRun } from "../../state/runs/scheduled-run.ts";
import type { Schedule } from "../../state/schedule.ts";
import { healthMessage } from "../alerts.ts";
import { pastFailure } from "../past-failures.ts";
import { awaitsResume } from "../queued-run.ts";
import { activity, isRegular, regularRuns, unfinishedRuns, waitOf } from "../schedule-state.ts";
import { isLongRun, isLongWait, overdueTime, USUAL_RUNS } from "./lateness.ts";

/** A status, the time and run that it concerns, and its reason. */
export type Finding = {
  readonly status: ScheduleStatus;
  readonly at: number;
  readonly detail: string;
  readonly run?: ScheduledRun | undefined;
};

export type ScheduleFacts = {
  readonly view: ClusterView;
  readonly schedule: Schedule;
  /** The runs of the last day, newest first. */
  readonly day: readonly ScheduledRun[];
  readonly now: number;
};

/** The released field `status`, for programs. Users see `scheduleState`. */
export function scheduleStatus(facts: ScheduleFacts): Finding {
  const { view, schedule } = facts;
  const day = facts.day.filter(isRegular);
  const records = () => regularRuns(view, schedule);
  const decisive = day.find(isDecisive) ?? records().find(isDecisive);
  const failed = decisive?.state === "failed" ? decisive : pastFailure(view, schedule);
  if (failed !== undefined) return about(failed, "failed", failure(failed));
  const result = day.find(hasResult) ?? records().find(hasResult);
  const latest = records().next().value;
  const unfinished = unfinishedRuns(view, schedule);
  return (
    lateness(facts, unfinished) ??
    (schedule.paused ? undefined : missedRun(latest)) ??
    alertOf(facts, () => true, "alert") ??
    earlierFailure(view, day) ??
    activeStatus(facts) ??
    idleStatus(schedule, latest?.state === "skipped" ? latest : result, day)
  );
}

function activeStatus({ view, schedule }: ScheduleFacts): Finding | undefined {
  const { run, reason } = activity(view, schedule) ?? {};
  return run && (reason ? about(run, "pending", `waiting ${reason}`) : about(run, "running", ""));
}

/** The empty runs of a poll do not hide the work that it has found in the last day. */
function idleStatus(
  { paused }: Schedule,
  latest: ScheduledRun | undefined,
  day: readonly ScheduledRun[],
): Finding {
  if (paused) return { status: "paused", at: 0, detail: "" };
  if (latest === undefined) return { status: "new", at: 0, detail: "" };
  const run = latest.isEmpty ? day.find((one) => hasResult(one) && !one.isEmpty) : latest;
  if (run === undefined) return about(latest, "empty", "nothing to do");
  const { state } = run;
  return about(run, state === "cancelled" || state === "skipped" ? state : "completed", "");
}

/** A cancelled run does not show whether the schedule works. */
const isDecisive = ({ state }: ScheduledRun): boolean =>
  state === "completed" || state === "failed";

const hasResult = (run: ScheduledRun): boolean => isDecisive(run) || run.state === "cancelled";

const about = (run: ScheduledRun, status: ScheduleStatus, detail: string): Finding => ({
  status,
  at: run.at,
  detail,
  run,
});

const failure = ({ failedStep }: ScheduledRun): string =>
  failedStep === undefined ? "a run failed" : `step ${failedStep} failed`;

function lateness(facts: ScheduleFacts, unfinished: readonly ScheduledRun[]): Finding | undefined {
  const { view, schedule, now } = facts;
  const at = overdueTime(view, schedule, now);
  if (at !== null) return { status: "late", at, detail: "the run has not started" };
  for (const run of unfinished) {
    const detail = delayOf(facts, run);
    if (detail !== "") return about(run, "late", detail);
  }
  return alertOf(facts, isAboutTime, "late");
}

/** Why an unfinished run is late; empty if it is not. */
function delayOf({ view, schedule, now }: ScheduleFacts, run: ScheduledRun): string {
  if (awaitsResume(view, schedule, run.at)) return "";
  if (run.state === "waiting")
    return isLongWait(view, run.at, now) ? `waiting ${waitOf(view, schedule, run)}` : "";
  const waits = jobsOfRun(view, run).map((job) => waitingSince(job, spansOf(view, job, now)));
  if (waits.some((since) => since !== null && isLongWait(view, since, now))) {
    return "waiting for a node";
  }
  // The record of a rerun has the times of the run that it repairs.
  if (run.finishedAt !== null || run.submittedAt === null) return "";
  const usual = usualMillis(view, schedule);
  if (usual === undefined || !isLongRun(now - run.submittedAt, usual)) return "";
  const wait = waitOf(view, schedule, run);
  return `${wait === "" ? "still running" : `waiting ${wait}`}; usually takes ${formatDuration(usual)}`;
}

/** Of the last successes. An empty run or one with parameters says nothing about the time that the work takes. */
function usualMillis(view: ClusterView, schedule: Schedule): number | undefined {
  const durations: number[] = [];
  let run = lastSuccess(view, schedule);
  for (let count = 0; run !== undefined && count < USUAL_RUNS.max; count++) {
    const { at, submittedAt, finishedAt, idleMillis = 0 } = run;
    if (submittedAt !== null && finishedAt !== null) {
      durations.push(finishedAt - submittedAt - idleMillis);
    }
    run = lastSuccess(view, schedule, at);
  }
  return durations.length < USUAL_RUNS.min ? undefined : median(durations);
}

function missedRun(run: ScheduledRun | undefined): Finding | undefined {
  if (run?.state === "refused")
    return about(run, "missed", `rejected: ${rejectionText(run.detail ?? "")}`);
  if (run?.state !== "missed") return undefined;
  return about(run, "missed", run.detail || "paused, or too late to start");
}

function alertOf(
  { view, schedule }: ScheduleFacts,
  isWanted: (kind: string) => boolean,
  status: ScheduleStatus,
): Finding | undefined {
  const alert = healthMessage(view, schedule.id).alerts.find(({ kind }) => isWanted(kind));
  return alert && { status, at: alert.since, detail: rejectionText(alert.detail) };
}

function earlierFailure(view: ClusterView, day: readonly ScheduledRun[]): Finding | undefined {
  const failed = day.find(({ state }) => state === "failed");
  if (failed) return about(failed, "recovered", failure(failed));
  const repaired = day.find((run) => isRunRepaired(view, run));
  return repaired && about(repaired, "repaired", "rerun after a failure");
}
