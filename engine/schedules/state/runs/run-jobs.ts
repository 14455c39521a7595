import type { JobId } from "../../../model/ids.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import { flowById } from "../../../state/flows/flow.ts";
import { resultWithoutFlow } from "../legacy/rebuilt-run.ts";
import { outcomeAt8 } from "../legacy/run-outcome-8.ts";
import { historyKey } from "./run-history.ts";
import { flowResult, jobResult, type RunResult } from "./run-result.ts";
import type { ScheduledRun } from "./scheduled-run.ts";

/** All stored jobs of a run and of its reruns, in submission order. */
export function allJobsOf(
  view: ClusterView,
  run: Pick<ScheduledRun, "schedule" | "createdIndex" | "at" | "runId">,
): readonly Job[] {
  const ids = view.scheduledJobs(historyKey(run)).byTime.get(run.at) ?? [];
  return [...ids]
    .flatMap((id) => view.jobs.get(id) ?? [])
    .filter(({ scheduled }) => scheduled?.runId === run.runId);
}

/** The stored job that stands for each step. */
export function jobsOfRun(view: ClusterView, run: ScheduledRun): readonly Job[] {
  const result = presentResult(view, run);
  // When even the tombstone of a rerun has expired, the job that it replaced looks like the latest.
  const isReplaced =
    run.flowId === "" && run.state !== "running" && result?.rerunId !== run.rerunId;
  return isReplaced ? [] : (result?.jobs.flatMap((job) => job ?? []) ?? []);
}

/** Undefined if none of the jobs that count is stored. */
export function presentResult(view: ClusterView, run: ScheduledRun): RunResult | undefined {
  const jobs = allJobsOf(view, run);
  const [oldest] = jobs;
  if (oldest === undefined) return undefined;
  if (run.flowId === "") {
    // Another user's rerun replaces nothing.
    const owner = view.expired(run.runId as JobId)?.principal || oldest.principal;
    const newest = jobs.findLast(({ principal }) => principal === owner);
    return newest && jobResult(view, newest.id, run.runId);
  }
  const flow = flowById(view, run.flowId);
  if (flow !== undefined) return flowResult(view, flow, run.runId);
  // The flow was evicted below `RUN_RECORDS_LEVEL`, or only jobs that it replaced are left.
  const outcome = outcomeAt8(view, jobs);
  return outcome.flowId === run.flowId ? resultWithoutFlow(view, outcome, run) : undefined;
}
