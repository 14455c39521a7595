import { type NlError, nlError } from "../../../model/error-code.ts";
import type { UnixMillis } from "../../../model/ids.ts";
import { SPEC_FILES_BYTES_MAX } from "../../../model/job-spec.ts";
import { mayAccess } from "../../../security/ownership.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { awaitsOperator, budgetText } from "../../../state/memory/budget-text.ts";
import { BUDGET_SHARES, memoryBudget } from "../../../state/memory/memory-budget.ts";
import type { Schedule } from "../../state/schedule.ts";

/** Every job of a run stores a copy of the body, so a delivery can cost 100 times its size. */

/** Limit on the specs of a schedule's unfinished runs, which cannot be deleted to free memory. */
const BACKLOG_BYTES_MAX = 64 * 1024 * 1024;
/** Smaller jobs count as this much, which also bounds the scan. */
const JOB_BYTES_MIN = 4 * 1024;

/** The number of calls that a delivery counts as in the schedule's rate. */
export function deliveryCost({ jobs }: Schedule, body: Uint8Array): number {
  const bytes = jobs.reduce((sum, { spec }) => sum + spec.length + body.length, 0);
  return Math.max(1, bytes / SPEC_FILES_BYTES_MAX);
}

/**
 * Deliveries continue in a cluster that rejects submissions, but they can arrive faster than jobs are
 * deleted. A cluster that awaits a confirmation deletes nothing, so it rejects only a backlog.
 */
export function rejectOverBudget(view: ClusterView, schedule: Schedule): NlError | null {
  const budget = memoryBudget(view);
  if (budget === null || view.storedBytes <= BUDGET_SHARES.outgrown * budget.bytes) return null;
  if (awaitsOperator(view, budget) && view.scheduledJobs(schedule).unfinished.size === 0)
    return null;
  const message = `the cluster has exceeded its ${budgetText(budget)}`;
  return nlError("overloaded", message, "send the delivery again later (nl help limits)");
}

export function rejectBacklog(
  view: ClusterView,
  schedule: Schedule,
  limitBytes: number = BACKLOG_BYTES_MAX,
): NlError | null {
  const { byTime, unfinished } = view.scheduledJobs(schedule);
  const counted = new Set<UnixMillis>();
  let bytes = 0;
  for (const jobId of unfinished) {
    const job = view.jobs.get(jobId);
    if (!job?.scheduled || counted.has(job.scheduled.at) || !mayAccess(schedule, job)) continue;
    counted.add(job.scheduled.at);
    for (const stepId of byTime.get(job.scheduled.at) ?? []) {
      bytes += Math.max(JOB_BYTES_MIN, view.jobs.get(stepId)?.spec.bytes.length ?? 0);
    }
    if (bytes >= limitBytes) {
      const message = `schedule ${schedule.id} has too many unfinished runs`;
      return nlError("overloaded", message, "send the delivery again when some have finished");
    }
  }
  return null;
}
