import type {
  ScheduleAlert,
  Schedule as ScheduleMessage,
} from "../../../proto/gen/nl/v1/schedules.ts";
import { isAboutRemovedField } from "../../model/jobs/removed-fields.ts";
import { withoutFileNames } from "../../model/legacy/without-file-names.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { detailWithWorker } from "../scheduler/awaited-worker.ts";
import { healthOf, SCHEDULE_HEALTH, type ScheduleHealth } from "../state/alerts/schedule-health.ts";
import { leftoversOf } from "../state/deprecated/leftover-remarks.ts";
import { runsBefore } from "../state/runs/read-runs.ts";
import { hasStarted } from "../state/runs/run-state.ts";
import { SCHEDULE, type Schedule } from "../state/schedule.ts";
import { dateOfRun } from "./find-run.ts";
import { stuckDetail } from "./waiting-run.ts";

/** The status is polled every second, so it stays small. The list of schedules has all alerts. */
const STATUS_ALERTS_MAX = 100;

export function healthMessage(
  view: ClusterView,
  name: string,
  namesFiles = false,
): Pick<ScheduleMessage, "lastSuccessAt" | "missedRuns" | "alerts"> {
  const health = healthOf(view, name, view.appliedAt);
  const { missed, refused, stuck } = health.misses;
  return {
    lastSuccessAt: health.lastSuccessAt ?? 0,
    missedRuns: missed + refused + stuck,
    alerts: alertMessages(view, health, namesFiles).map((alert) => withPresentDetail(view, alert)),
  };
}

export const activeAlerts = (view: ClusterView): ScheduleAlert[] =>
  [...view.records(SCHEDULE_HEALTH).values()]
    .flatMap((health) => alertMessages(view, health, false))
    .sort((a, b) => a.since - b.since)
    .slice(0, STATUS_ALERTS_MAX)
    .map((alert) => withPresentDetail(view, alert));

/** The run that began the alert `stuck` may have ended while others still wait. */
function withPresentDetail(view: ClusterView, alert: ScheduleAlert): ScheduleAlert {
  const schedule = view.records(SCHEDULE).get(alert.schedule);
  if (schedule === undefined || isAboutRemovedField(alert.detail)) return alert;
  if (alert.kind === "failing")
    return { ...alert, detail: alert.detail + lastFailure(view, schedule) };
  const detail = (alert.kind === "stuck" && stuckDetail(view, schedule)) || alert.detail;
  return { ...alert, detail: detailWithWorker(view, { ...alert, detail }) };
}

/** The stored detail has only a job id, because apply cannot use time zones. */
function lastFailure(view: ClusterView, schedule: Schedule): string {
  const run = runsBefore(view, schedule).find(hasStarted);
  if (run?.state !== "failed") return "";
  const date = dateOfRun(view, schedule, run.at);
  const what = run.failedStep === undefined ? "the run" : `step ${run.failedStep}`;
  return `; last failure: ${what} of ${date}; to see it: nl flow show ${schedule.id} --date ${date}`;
}

function alertMessages(
  view: ClusterView,
  { id, alerts, incidents }: ScheduleHealth,
  namesFiles: boolean,
): ScheduleAlert[] {
  const withFiles = ({ kind, detail }: ScheduleHealth["alerts"][number]): string => {
    const jobId = incidents?.find((one) => one.kind === kind && one.detail === detail)?.jobId;
    const job = kind === "leftovers" && jobId ? view.jobs.get(jobId) : undefined;
    // After a take-over, the alert can be about a job of the previous owner.
    const ownedSince = view.records(SCHEDULE).get(id)?.ownedSince ?? 0;
    if (ownedSince > (job?.submittedIndex ?? 0)) return withoutFileNames(detail);
    const files = job ? leftoversOf(view, job.id) : "";
    return files === "" ? detail : `${detail} (${files})`;
  };
  return alerts.map((alert) => ({
    schedule: id,
    ...alert,
    detail: namesFiles ? withFiles(alert) : withoutFileNames(alert.detail),
  }));
}
