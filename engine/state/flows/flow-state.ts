import type { JobId } from "../../model/ids.ts";
import type { Condition, JobSpec } from "../../model/job-spec.ts";
import type { ClusterView } from "../cluster-state.ts";
import { isJobFinished } from "../jobs/attempts/attempt-lifecycle.ts";
import { isSkipped } from "../jobs/job-kinds.ts";
import { specOf } from "../jobs/spec-of.ts";
import type { Flow, FlowMember } from "./flow.ts";
import type { Step, StepStatus } from "./flow-progress.ts";

export type FlowState = "running" | "completed" | "failed" | "cancelled";

export const failsFlow = ({ status, allowFailure }: Step): boolean =>
  status === "failed" && !allowFailure;

/** A flow from below `PIPELINES_LEVEL` does not store its steps, so they are read from its jobs. */
export function stepsOf(view: ClusterView, { progress, jobs }: Flow): readonly Step[] {
  if (progress !== null) return progress.steps;
  const positions = positionsOf(jobs);
  return jobs.map(({ jobId }) => {
    const job = view.jobs.get(jobId);
    const spec = job === undefined ? UNKNOWN_SPEC : specOf(job.spec);
    return { ...newStep(spec, positions), status: endOfStep(view, jobId) ?? "released" };
  });
}

type StepSpec = Pick<JobSpec, "after" | "allowFailure" | "isFinally">;

const UNKNOWN_SPEC: StepSpec = { after: [], allowFailure: false, isFinally: false };

export const positionsOf = (jobs: readonly FlowMember[]): ReadonlyMap<string, number> =>
  new Map(jobs.map(({ jobId }, position) => [jobId, position]));

/** Dependencies on jobs outside the flow stay in the spec. */
export function newStep(spec: StepSpec, positions: ReadonlyMap<string, number>): Step {
  const after: Record<Condition, number[]> = { success: [], failure: [], any: [], not_failed: [] };
  for (const { job, when } of spec.after) {
    const position = positions.get(job);
    if (position !== undefined) after[when].push(position);
  }
  return { status: "waiting", allowFailure: spec.allowFailure, isFinally: spec.isFinally, after };
}

/** Null if the job has not finished. A job without any record finished long ago. */
export function endOfStep(view: ClusterView, jobId: JobId): StepStatus | null {
  const job = view.jobs.get(jobId) ?? view.expired(jobId);
  if (job === undefined) return "completed";
  if (!isJobFinished(job)) return null;
  if (isSkipped(job)) return "skipped";
  return job.state === "completed" || job.state === "failed" ? job.state : "cancelled";
}
