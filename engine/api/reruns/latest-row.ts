import type { Job as JobMessage, JobOrigin } from "../../../proto/gen/nl/v1/jobs.ts";
import { isRunReplaced, zoneOfJob } from "../../schedules/state-reads.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { flowById } from "../../state/flows/flow.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { isElement, isSkipped } from "../../state/jobs/job-kinds.ts";
import { firstFlowId } from "../../state/lineage/flow-chain.ts";
import type { Generation } from "../../state/lineage/generation.ts";
import { newerRun, originalFlow, ownRuns } from "../../state/lineage/latest-runs.ts";
import { isRerun } from "../../state/lineage/run.ts";

/** What a table row needs in order to show only the latest run of each job, grouped by run. */
export function latestRow(view: ClusterView, job: Job): Partial<JobMessage> {
  const newer = newerRun(view, job);
  if (isElement(job)) return newer === undefined ? {} : { newerRun: newer.id };
  const origin = jobOrigin(view, job);
  if (newer !== undefined) return { origin, newerRun: newer.id };
  return { origin, ...(isRerun(job) ? mergedProgress(ownRuns(view, job), job) : {}) };
}

/** A partial rerun of an array is shown with the elements that it keeps. */
export function mergedProgress(runs: Generation, job: Job): Partial<JobMessage> {
  if (runs.runs.length === 1 || runs.shape === null) return {};
  const { state, progress } = runs;
  const differs = isJobFinished(job) && state !== job.state;
  const reason = state === "completed" ? "" : "elements";
  return { elements: progress, ...(differs && { state, reason, detail: "" }) };
}

/** Whether a job is the latest run of its work, and that work has failed or timed out. */
export function isCurrentFailure(view: ClusterView, job: Job): boolean {
  const isTimedOut = wasStoppedByTimeout(view, job);
  if (job.state !== "failed" && !isTimedOut && !isRerun(job)) return false;
  if (newerRun(view, job) !== undefined || isRunReplaced(view, job)) return false;
  return isTimedOut || ownRuns(view, job).state === "failed";
}

/** The timeout of a flow cancels its steps, so the flow fails although none of its jobs has. */
export const wasStoppedByTimeout = (view: ClusterView, job: Job): boolean =>
  job.state === "cancelled" &&
  !isSkipped(job) &&
  !job.cancelledBy &&
  flowById(view, job.links?.flow ?? "")?.progress?.timedOut === true;

export function jobOrigin(view: ClusterView, job: Job): JobOrigin | undefined {
  const schedule = job.scheduled?.schedule ?? "";
  const timezone = zoneOfJob(view, job) ?? "";
  const own = originalFlow(view, job);
  const flowId = own && firstFlowId(view, own);
  const name = schedule || ((flowById(view, flowId) ?? flowById(view, own))?.name ?? own);
  return name === "" ? undefined : { flowId, name, timezone };
}
