import { ABANDONED_ENDS } from "../../../model/jobs/run-facts.ts";
import type { Attempt, ClusterView } from "../../cluster-state.ts";
import type { AttemptReport } from "../../command.ts";

/**
 * Whether a lost node has returned with a result before the job got another attempt. The work was
 * done, so the result counts.
 */
export function isLateResult(view: ClusterView, attempt: Attempt, report: AttemptReport): boolean {
  if (attempt.state !== "lost" || report.phase !== "exited") return false;
  if (report.end === null || ABANDONED_ENDS.has(report.end)) return false;
  const job = view.jobs.get(attempt.jobId);
  return job?.state === "pending" && job.run?.attempt === attempt.number;
}
