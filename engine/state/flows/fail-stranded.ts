import type { Applying } from "../applying.ts";
import type { NodeRecord } from "../cluster-state.ts";
import { endJob } from "../jobs/end-job.ts";
import type { StoredJob } from "../store/state-store.ts";

/**
 * Fails the pending elements of `all_nodes` arrays whose node is lost, draining or removed. They
 * can run nowhere else, and would otherwise block a rolling run or a schedule without a word.
 */
export function failStranded(applying: Applying): void {
  const { state } = applying;
  const stranded: (readonly [StoredJob, string])[] = [];
  for (const [nodeId, jobIds] of state.waits.forNodes) {
    const problem = describeNodeProblem(state.nodes.get(nodeId));
    if (problem === "") continue;
    for (const job of [...jobIds].flatMap((id) => state.jobs.get(id) ?? [])) {
      stranded.push([job, `node ${nodeId} ${problem}`]);
    }
  }
  // The order of the index depends on whether it was loaded from a snapshot.
  for (const [job, detail] of stranded.sort(([a], [b]) => a.queueKey - b.queueKey)) {
    endJob(applying, job, { state: "failed", reason: "node-lost", notBefore: null, detail });
  }
}

function describeNodeProblem(node: NodeRecord | undefined): string {
  if (node === undefined) return "is not in the cluster";
  if (node.liveness === "lost") return "is lost";
  return node.drain === null ? "" : "is draining";
}
