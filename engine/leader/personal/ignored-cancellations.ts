import { endedReport } from "../../executor/report.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { Attempt, ClusterView, NodeRecord } from "../../state/cluster-state.ts";
import type { AttemptReport } from "../../state/command.ts";
import { attemptSpec } from "../../state/nodes/mark-node.ts";

/**
 * A cancellation is how an operator takes a key or a resource back from a user. The owner of a
 * personal worker could prevent that by never reporting the task's end, so the leader reports it.
 *
 * Invariants: only a cancelled job ends this way, and never within its grace period. Its record
 * says that the task may still run. An honest worker that returns is ordered to stop the task.
 *
 * Example: eve's job has `on_lost: wait` and the key `deploy`, and she disconnects her worker. An
 * operator cancels the job. After 130 seconds it has ended, and ann's job gets the key.
 */

/** For collecting the task's files and reporting its end, also during an election. */
const REPORT_MILLIS = 120_000;

export function ignoredCancellations(
  view: ClusterView,
  node: NodeRecord,
  now: UnixMillis,
): readonly AttemptReport[] {
  const isOverdue = (attempt: Attempt): boolean => {
    const requestedAt = view.jobs.get(attempt.jobId)?.run?.cancelRequestedAt ?? null;
    if (requestedAt === null) return false;
    return now > requestedAt + attemptSpec(view, attempt).killGraceMillis + REPORT_MILLIS;
  };
  const detail = `the personal worker ${node.id} did not confirm the cancellation; the task may still run`;
  return view
    .liveAttempts(node.id)
    .filter(isOverdue)
    .map((attempt) => ({
      ...endedReport(node.id, attempt, { end: "cancelled", detail }),
      finishedAt: now,
    }));
}
