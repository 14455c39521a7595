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
 * More than the old cluster has written since this state was its own. `NL_FENCE` is an index:
 * whoever keeps the highest one must not refuse the new cluster's tasks, nor take those of the old
 * one.
 */
export const INDEXES_SKIPPED = 1_000_000_000;

/**
 * The jobs of a saved state in a cluster of its own, with other members: much later in the log, and
 * nothing runs, for the old nodes are not members of it. Where the old cluster is alive, its tasks
 * go on there. `saved` is used up.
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

/** As the loss of every node would, and for good: nobody's report comes any more. */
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

/** `on_lost: wait`: it may still run where it was, so it may not run elsewhere. */
function waits(state: ClusterState, attempt: Attempt): boolean {
  const job = state.jobs.get(attempt.jobId);
  return job !== undefined && specOf(job.spec).onLost === "wait";
}
