import { following, type Index } from "../../model/ids.ts";
import { Applying } from "../applying.ts";
import type { Attempt } from "../cluster-state.ts";
import type { Bootstrap } from "../command.ts";
import { addInitialVoters, type ClusterState } from "../create-state.ts";
import { followJobs } from "../flows/follow-jobs.ts";
import { settleJob } from "../jobs/attempts/settle-job.ts";
import { specOf } from "../jobs/spec-of.ts";
import { ordinalOf } from "../store/pending-queue.ts";
import { StateStore } from "../store/state-store.ts";

/**
 * More entries than the old cluster can have written since the snapshot. `NL_FENCE` is a log index,
 * so a system that tracks the highest fence must accept the new cluster's tasks and reject the old
 * cluster's.
 */
export const INDEXES_SKIPPED = 1_000_000_000;

/**
 * Builds a new cluster with new members from a saved state. The log index jumps ahead and no
 * attempt is live, because the old nodes are not members. If the old cluster is still up, its tasks
 * keep running there. Consumes `saved`.
 */
export function restoreState(saved: ClusterState, bootstrap: Bootstrap): ClusterState {
  endAttempts(saved, bootstrap);
  const { appliedAt, limits } = saved;
  const featureLevel = Math.max(saved.featureLevel, bootstrap.featureLevel ?? 0);
  const appliedIndex = (saved.appliedIndex + INDEXES_SKIPPED) as Index;
  const { clusterId, clusterName } = bootstrap;
  const state = new StateStore({
    clusterId,
    clusterName,
    featureLevel,
    appliedIndex,
    appliedAt,
    limits,
    kinds: saved.kinds,
  });
  addInitialVoters(state, bootstrap.members);
  for (const { id, spec, ...job } of saved.jobs.values()) {
    state.skipToOrdinal(ordinalOf(job.queueKey));
    state.addJob({ ...job, id, spec: state.internSpec(spec.bytes) });
    for (const attempt of saved.attemptsOf(id)) state.putAttempt(attempt);
  }
  for (const job of saved.allExpired()) state.rememberExpired(job);
  for (const kind of saved.kinds) {
    if (!kind.isRestored) continue;
    for (const record of saved.table(kind).values()) state.table(kind).put(record);
  }
  return state;
}

/** Ends all attempts as if every node were permanently lost: no report will arrive. */
function endAttempts(saved: ClusterState, bootstrap: Bootstrap): void {
  const index = following(saved.appliedIndex);
  saved.advanceIndex(index);
  saved.advanceTime(bootstrap.at);
  const at = saved.appliedAt;
  const applying = new Applying({ state: saved, index, at, principal: "restore" });
  for (const node of saved.nodes.values()) {
    for (const attempt of saved.liveAttempts(node.id)) {
      const detail = `node ${node.id} is not in the restored cluster`;
      const lost: Attempt = { ...attempt, state: "lost", finishedAt: at, detail };
      applying.putAttempt(lost);
      settleJob(applying, lost, { kind: waits(saved, attempt) ? "node-removed" : "node-lost" });
    }
  }
  followJobs(applying);
}

/** `on_lost: wait`: the task may still run on its old node, so it must not run elsewhere. */
function waits(state: ClusterState, attempt: Attempt): boolean {
  const job = state.jobs.get(attempt.jobId);
  return job !== undefined && specOf(job.spec).onLost === "wait";
}
