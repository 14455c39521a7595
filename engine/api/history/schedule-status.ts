import { formatDuration } from "../../lib/format-duration.ts";
import type { ScheduleStatus } from "../../model/schedule-status.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { runsBefore } from "../../state/runs/read-runs.ts";
import { jobsOfRun } from "../../state/runs/run-jobs.ts";
import type { ScheduledRun } from "../../state/runs/scheduled-run.ts";
import type { Schedule } from "../../state/schedules/schedule.ts";
import { healthMessage } from "../schedules/alerts.ts";
import { spansOf, waitingSince } from "./job-times.ts";
import { isLongRun, isLongWait, overdueTime, USUAL_RUNS } from "./lateness.ts";
import { median } from "./median.ts";
import { isRunRepaired } from "./repairs.ts";

/** A status, the time and run that it concerns, and its reason. */
export type Finding = {
  readonly status: ScheduleStatus;
  readonly at: number;
  readonly detail: string;
  readonly run?: ScheduledRun;
};

export type ScheduleFacts = {
  readonly view: ClusterView;
  readonly schedule: Schedule;
  /** The runs of the last day, newest first. */
  readonly day: readonly ScheduledRun[];
  readonly now: number;
};

/** Older records are read only to find the latest result and the usual duration. */
const RECORDS_MAX = 200;
const LATE_ALERTS: readonly string[] = ["stuck", "no_success_for", "running_for", "done_by"];

/** The most urgent thing that is true of a schedule. Runs with own parameter values do not count. */
export function scheduleStatus(facts: ScheduleFacts): Finding {
  const { view, schedule } = facts;
  const day = facts.day.filter(isRegular);
  const records = () => runsBefore(view, schedule).take(RECORDS_MAX).filter(isRegular);
  const result = day.find(hasResult) ?? records().find(hasResult);
  if (result?.state === "failed") return about(result, "failed", failure(result));
  const latest = records().next().value;
  const found =
    lateness({ ...facts, day }) ??
    (schedule.paused ? undefined : missedRun(latest)) ??
    alertOf(facts, () => true, "alert") ??
    earlierFailure(view, day);
  if (found !== undefined) return found;
  const active = [...day, latest].find((run) => run !== undefined && isActive(run));
  if (active !== undefined) return about(active, "running", "");
  return idleStatus(schedule, latest?.state === "skipped" ? latest : result);
}

function idleStatus({ paused }: Schedule, run: ScheduledRun | undefined): Finding {
  if (paused) return { status: "paused", at: 0, detail: "" };
  if (run === undefined) return { status: "new", at: 0, detail: "" };
  const { state } = run;
  return about(run, state === "cancelled" || state === "skipped" ? state : "completed", "");
}

const isRegular = ({ hasOwnValues }: ScheduledRun): boolean => hasOwnValues !== true;

const hasResult = ({ state }: ScheduledRun): boolean =>
  state === "completed" || state === "failed" || state === "cancelled";

const isActive = ({ state }: ScheduledRun): boolean => state === "running" || state === "waiting";

const about = (run: ScheduledRun, status: ScheduleStatus, detail: string): Finding => ({
  status,
  at: run.at,
  detail,
  run,
});

const failure = ({ failedStep }: ScheduledRun): string =>
  failedStep === undefined ? "a run failed" : `step ${failedStep} failed`;

function lateness(facts: ScheduleFacts): Finding | undefined {
  const { view, schedule, now } = facts;
  const at = overdueTime(view, schedule, now);
  if (at !== null) return { status: "late", at, detail: "the run has not started" };
  // A run that began over a day ago is followed by a record for each time that it has blocked.
  const older = runsBefore(view, schedule, facts.day.at(-1)?.at).take(RECORDS_MAX);
  for (const run of [...facts.day, ...older].filter(isActive).reverse()) {
    const detail = delayOf(facts, run);
    if (detail !== "") return about(run, "late", detail);
  }
  return alertOf(facts, (kind) => LATE_ALERTS.includes(kind), "late");
}

/** Why an unfinished run is late; empty if it is not. */
function delayOf({ view, schedule, now }: ScheduleFacts, run: ScheduledRun): string {
  if (run.state === "waiting") {
    return isLongWait(view, run.at, now) ? `waiting for ${run.detail ?? "an earlier run"}` : "";
  }
  const waits = jobsOfRun(view, run).map((job) => waitingSince(job, spansOf(view, job, now)));
  if (waits.some((since) => since !== null && isLongWait(view, since, now))) {
    return "waiting for a node";
  }
  // The record of a rerun has the times of the run that it repairs.
  if (run.finishedAt !== null || run.submittedAt === null) return "";
  const usual = usualMillis(view, schedule);
  if (usual === undefined || !isLongRun(now - run.submittedAt, usual)) return "";
  return `still running; usually takes ${formatDuration(usual)}`;
}

function usualMillis(view: ClusterView, schedule: Schedule): number | undefined {
  const durations = runsBefore(view, schedule)
    .take(RECORDS_MAX)
    .flatMap(({ state, submittedAt, finishedAt, idleMillis = 0 }) =>
      state === "completed" && submittedAt !== null && finishedAt !== null
        ? [finishedAt - submittedAt - idleMillis]
        : [],
    )
    .take(USUAL_RUNS.max)
    .toArray();
  return durations.length < USUAL_RUNS.min ? undefined : median(durations);
}

function missedRun(run: ScheduledRun | undefined): Finding | undefined {
  if (run?.state === "refused") return about(run, "missed", `rejected: ${run.detail ?? ""}`);
  if (run?.state !== "missed") return undefined;
  return about(run, "missed", run.detail || "paused, or too late to start");
}

function alertOf(
  { view, schedule }: ScheduleFacts,
  isWanted: (kind: string) => boolean,
  status: ScheduleStatus,
): Finding | undefined {
  const alert = healthMessage(view, schedule.id).alerts.find(({ kind }) => isWanted(kind));
  return alert && { status, at: alert.since, detail: alert.detail };
}

function earlierFailure(view: ClusterView, day: readonly ScheduledRun[]): Finding | undefined {
  const failed = day.find(({ state }) => state === "failed");
  if (failed) return about(failed, "recovered", failure(failed));
  const repaired = day.find((run) => isRunRepaired(view, run));
  return repaired && about(repaired, "repaired", "rerun after a failure");
}
