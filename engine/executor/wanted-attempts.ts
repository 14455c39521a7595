import type { AttemptId, NodeId } from "../model/ids.ts";
import type { JobSpec } from "../model/job-spec.ts";
import type { TaskStatus } from "../platform/task-host.ts";
import type { Attempt, ClusterView, Job, SpecRecord } from "../state/cluster-state.ts";
import { outlastsDrain } from "../state/jobs/attempts/restart-rules.ts";
import type { WantedAttempt } from "./reconcile.ts";

type Local = {
  readonly nodeId: NodeId;
  readonly tasks: ReadonlyMap<AttemptId, TaskStatus>;
  readonly specOf: (record: SpecRecord) => JobSpec;
};

/** Reads this node's attempts, and those of its tasks, from the replicated state. */
export function wantedAttempts(
  view: ClusterView,
  local: Local,
): ReadonlyMap<AttemptId, WantedAttempt> {
  const wanted = new Map<AttemptId, WantedAttempt>();
  const add = (attempt: Attempt, isLive: boolean): void => {
    const job = view.jobs.get(attempt.jobId);
    if (job === undefined) return;
    wanted.set(attempt.id, {
      attempt,
      phase: isLive ? "live" : isAwaited(attempt, job) ? "awaited" : "over",
      isCancelling: job.run?.attempt === attempt.number && job.run.cancelRequestedAt !== null,
      graceMillis: local.specOf(job.spec).killGraceMillis,
      outlastsDrain: outlastsDrain(view, attempt),
    });
  };
  for (const attempt of view.liveAttempts(local.nodeId)) add(attempt, true);
  for (const attemptId of local.tasks.keys()) {
    const attempt = wanted.has(attemptId) ? undefined : view.attempt(attemptId);
    if (attempt !== undefined) add(attempt, false);
  }
  return wanted;
}

/** The node was marked as lost but no newer attempt exists, so a result is still accepted. */
export const isAwaited = (attempt: Attempt, job: Job): boolean =>
  attempt.state === "lost" && job.state === "pending" && job.run?.attempt === attempt.number;
