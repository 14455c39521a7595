import { LINEAGE_LEVEL, V1_LEVEL } from "../../model/feature-level.ts";
import { healthOf, SCHEDULE_HEALTH } from "../alerts/schedule-health.ts";
import type { Applying } from "../applying.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { flowById } from "../flows/flow.ts";
import { familyOf } from "../lineage/find-lineage.ts";
import { flowState } from "../lineage/flow-outcome.ts";
import { countsForRun, currentFlow } from "../lineage/latest-runs.ts";
import { SCHEDULE, type Schedule } from "../schedules/schedule.ts";
import type { ScheduleLink } from "../schedules/schedule-link.ts";
import { noteFailure, noteRecovery } from "./alerts/failing-alert.ts";
import { reviewAlerts } from "./alerts/review-alerts.ts";
import { hasOwnValues } from "./needed-run.ts";
import { flowStateBefore8 } from "./run-outcome.ts";
import { type StoredRun, storedRunsAt } from "./stored-runs.ts";

/**
 * Call when a job has finished, after its flow has advanced. Returns whether the alert `failing`
 * reports this job.
 */
export function noteJobEndBefore9(applying: Applying, job: Job): boolean {
  const { state, at } = applying;
  const { scheduled } = job;
  const schedule = scheduled === null ? undefined : state.records(SCHEDULE).get(scheduled.schedule);
  if (schedule === undefined || schedule.createdIndex !== scheduled?.createdIndex) return false;
  const result = resultAfter(state, { schedule, job });
  // The success of an earlier date says nothing about the current runs.
  if (scheduled.at < schedule.lastAt && !schedule.running.includes(job.id)) {
    const isRepair = result === "completed" && state.featureLevel >= LINEAGE_LEVEL;
    const isLast = state.scheduledJobs(schedule).times.before(Infinity) === scheduled.at;
    if (isRepair && isLast) noteRecovery(applying, schedule, job);
    return false;
  }
  if (result === "ignored") return false;
  noteLatestResult(applying, scheduled, result === "completed");
  if (result !== "completed") return noteFailure(applying, schedule, job);
  const health = healthOf(state, schedule.id, at);
  if (health.lastSuccessAt !== at) applying.put(SCHEDULE_HEALTH, { ...health, lastSuccessAt: at });
  noteRecovery(applying, schedule, job);
  reviewAlerts(applying, schedule);
  return false;
}

/** The state of the run that a job has just ended in, unless the job does not count for it. */
function resultAfter(
  view: ClusterView,
  { schedule, job }: { readonly schedule: Schedule; readonly job: Job },
): StoredRun["state"] | "ignored" | undefined {
  const { links, scheduled } = job;
  const ofRun = () =>
    scheduled === null
      ? undefined
      : storedRunsAt(view, schedule, scheduled.at).find(({ id }) => id === scheduled.runId);
  if (view.featureLevel < LINEAGE_LEVEL) {
    const flow = flowById(view, links?.flow ?? "");
    return flow === undefined ? ofRun()?.state : flowStateBefore8(view, flow);
  }
  if (!countsForRun(view, job)) return "ignored";
  const flow = currentFlow(view, job);
  if (flow === undefined) return ofRun()?.state;
  // Of several full runs of its flow, a scheduled run follows the newest.
  const isReplaced = hasSeveralLineages(view, job) && ofRun()?.flowId !== flow.id;
  return isReplaced ? "ignored" : flowState(view, flow);
}

function noteLatestResult(applying: Applying, run: ScheduleLink, hasSucceeded: boolean): void {
  if (applying.state.featureLevel < V1_LEVEL) return;
  if (hasOwnValues(applying.state, { ...run, id: run.schedule }, run.at)) return;
  const health = healthOf(applying.state, run.schedule, applying.at);
  if (hasSucceeded ? run.at > (health.succeededFor ?? 0) : run.at === health.succeededFor) {
    applying.put(SCHEDULE_HEALTH, { ...health, succeededFor: hasSucceeded ? run.at : undefined });
  }
}

/** Whether a job's flow, or a flow that it repeats, has been rerun in full. */
const hasSeveralLineages = (view: ClusterView, { id }: Job): boolean =>
  familyOf(view, id).lineages.length > 1;
