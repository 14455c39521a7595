import type { Job as JobMessage, JobOrigin } from "../../../proto/gen/nl/v1/jobs.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { flowById } from "../../state/flows/flow.ts";
import { isElement } from "../../state/flows/job-relations.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import type { CurrentRuns } from "./current-runs.ts";
import { originalFlow, ownRuns, type RunFinder } from "./latest-runs.ts";

/** What a table row needs in order to show only the latest run of each job, grouped by run. */
export function latestRow(view: ClusterView, job: Job, finder: RunFinder): Partial<JobMessage> {
  if (isElement(job)) return {};
  const origin = jobOrigin(view, job);
  const newer = finder.newer(job);
  if (newer !== undefined) return { origin, newerRun: newer.id };
  return { origin, ...(job.links?.rerunOf ? mergedProgress(ownRuns(view, job), job) : {}) };
}

/** A partial rerun of an array is shown with the elements that it keeps. */
export function mergedProgress(runs: CurrentRuns, job: Job): Partial<JobMessage> {
  if (runs.all.length === 1) return {};
  const { state, progress } = runs;
  const differs = isJobFinished(job) && state !== job.state;
  return { elements: progress, ...(differs && { state, reason: "elements", detail: "" }) };
}

/** Whether a job is the latest run of its work, and that work has failed. */
export function isCurrentFailure(view: ClusterView, job: Job, finder: RunFinder): boolean {
  if (job.state !== "failed" && !job.links?.rerunOf) return false;
  return finder.newer(job) === undefined && ownRuns(view, job).state === "failed";
}

export function jobOrigin(view: ClusterView, job: Job): JobOrigin | undefined {
  const { schedule = "", timezone = "" } = job.scheduled ?? {};
  const chain = new Set([originalFlow(view, job)]);
  let [flowId, name] = ["", ""];
  for (const id of chain) {
    const flow = flowById(view, id);
    [flowId, name] = [id, flow?.name ?? (name || id)];
    if (flow?.progress?.rerunOf) chain.add(flow.progress.rerunOf);
  }
  return name + schedule === "" ? undefined : { flowId, name: schedule || name, timezone };
}
