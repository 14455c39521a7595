import type { JobSpec } from "../../model/job-spec.ts";
import { isForeignJob, keepsAllByDefault } from "../../model/jobs/spec-kinds.ts";
import type { ClusterView, Job } from "../cluster-state.ts";

/** Whether the job fails unless it writes one of the `artifacts` that its user has declared. */
export function needsArtifacts(view: ClusterView, job: Job, spec: JobSpec): boolean {
  if (spec.artifacts.length === 0 || spec.mayLackArtifacts) return false;
  // The task host counts no result file next to other patterns. A dependent fails without it anyway.
  if (spec.artifacts.length > 1 && spec.artifacts.includes(spec.result)) return false;
  if (isForeignJob(spec) || keepsAllByDefault(spec)) return false;
  // Any other step is skipped after a poll that had nothing to do.
  const mayFollowEmpty = spec.isFinally || spec.after.some(({ when }) => when !== "success");
  return !mayFollowEmpty || !view.upward.isInEmptyFlow(view, job);
}
