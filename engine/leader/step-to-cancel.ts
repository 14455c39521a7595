import { type JobId, parseAttemptId } from "../model/ids.ts";
import { removedField } from "../model/jobs/removed-fields.ts";
import type { ClusterView } from "../state/cluster-state.ts";
import type { AttemptReport } from "../state/command.ts";
import { isJobFinished } from "../state/jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../state/jobs/spec-of.ts";

/**
 * The step that must be cancelled before this report is stored: it has not started, and has both a
 * removed field and `allow_failure`. As a failure, it would let its run complete (ADR-0172).
 */
export function stepToCancel(view: ClusterView, { attemptId, end }: AttemptReport): JobId | null {
  if (end !== "not-started") return null;
  const job = view.jobs.get(parseAttemptId(attemptId).jobId);
  const step = job?.links?.array ? view.jobs.get(job.links.array) : job;
  if (step === undefined || isJobFinished(step) || step.run?.cancelRequestedAt) return null;
  const spec = specOf(step.spec);
  return spec.allowFailure && removedField(spec) !== null ? step.id : null;
}
