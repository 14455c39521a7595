import { endedReport } from "../../executor/report.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { Attempt, ClusterView, NodeRecord } from "../../state/cluster-state.ts";
import type { AttemptReport } from "../../state/command.ts";
import { attemptSpec } from "../../state/nodes/mark-node.ts";

/**
 * A cancellation is how an operator takes a key or a resource back from a user. The owner of a
 * personal worker could prevent that by never reporting the task's end, so the leader reports it.
 * It does the same for a bound attempt on a lost common node, unless the job has a key (ADR-0141).
 *
 * Invariants: only a cancelled job ends this way, and never within its grace period. Its record
 * says that the task may still run. An honest worker that returns is ordered to stop the task.
 *
 * Example: eve's job has `on_lost: wait` and the key `deploy`, and she disconnects her worker. An
 * operator cancels the job. After 130 seconds it has ended, and ann's job gets the key.
 */

export function ignoredCancellations(
  view: ClusterView,
  node: NodeRecord,
  { now, reportMillis }: { readonly now: UnixMillis; readonly reportMillis: number },
): readonly AttemptReport[] {
  const isOverdue = (attempt: Attempt): boolean => {
    const requestedAt = view.jobs.get(attempt.jobId)?.run?.cancelRequestedAt ?? null;
    if (requestedAt === null) return false;
    const { killGraceMillis, concurrency } = attemptSpec(view, attempt);
    const mayEnd = node.owner !== undefined || (attempt.isBound === true && concurrency === null);
    return mayEnd && now > requestedAt + killGraceMillis + reportMillis;
  };
  const kind = node.owner === undefined ? "lost node" : "personal worker";
  const detail = `the ${kind} ${node.id} did not confirm the cancellation; the task may still run`;
  return view
    .liveAttempts(node.id)
    .filter(isOverdue)
    .map((attempt) => ({
      ...endedReport(node.id, attempt, { end: "cancelled", detail }),
      finishedAt: now,
    }));
}
