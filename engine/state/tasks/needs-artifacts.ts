import { keepsAllByDefault } from "../../model/files/outputs.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { isForeignJob } from "../../model/jobs/foreign-job.ts";
import { isEmptyFlow } from "../../schedules/state/runs/empty-flow.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { flowOutcome } from "../lineage/flow-outcome.ts";
import { currentFlow } from "../lineage/latest-runs.ts";

/** Whether the job fails unless it writes one of the `artifacts` that its user has declared. */
export function needsArtifacts(view: ClusterView, job: Job, spec: JobSpec): boolean {
  if (spec.artifacts.length === 0 || spec.mayLackArtifacts) return false;
  if (isForeignJob(spec) || keepsAllByDefault(spec)) return false;
  // Any other step is skipped after a poll that had nothing to do.
  const mayFollowEmpty = spec.isFinally || spec.after.some(({ when }) => when !== "success");
  const flow = mayFollowEmpty ? currentFlow(view, job) : undefined;
  return flow === undefined || !isEmptyFlow(view, flow, flowOutcome(view, flow).steps);
}
