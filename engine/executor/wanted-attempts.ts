import type { AttemptId, NodeId } from "../model/ids.ts";
import type { JobSpec } from "../model/job-spec.ts";
import type { TaskStatus } from "../platform/task-host.ts";
import type { Attempt, ClusterView, Job, SpecRecord } from "../state/cluster-state.ts";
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
  const live = { specOf: local.specOf, isLive: true };
  const finished = { specOf: local.specOf, isLive: false };
  for (const attempt of view.liveAttempts(local.nodeId)) {
    const one = wantedAttempt(view, attempt, live);
    if (one !== undefined) wanted.set(attempt.id, one);
  }
  for (const attemptId of local.tasks.keys()) {
    const attempt = wanted.has(attemptId) ? undefined : view.attempt(attemptId);
    if (attempt === undefined) continue;
    const one = wantedAttempt(view, attempt, finished);
    if (one !== undefined) wanted.set(attemptId, one);
  }
  return wanted;
}

function wantedAttempt(
  view: ClusterView,
  attempt: Attempt,
  local: Pick<Local, "specOf"> & { readonly isLive: boolean },
): WantedAttempt | undefined {
  const job = view.jobs.get(attempt.jobId);
  if (job === undefined) return undefined;
  return {
    attempt,
    phase: local.isLive ? "live" : isAwaited(attempt, job) ? "awaited" : "over",
    isCancelling: job.run?.attempt === attempt.number && job.run.cancelRequestedAt !== null,
    graceMillis: local.specOf(job.spec).killGraceMillis,
  };
}

/** The node was marked as lost but no newer attempt exists, so a result is still accepted. */
export const isAwaited = (attempt: Attempt, job: Job): boolean =>
  attempt.state === "lost" && job.state === "pending" && job.run?.attempt === attempt.number;
