import { gpusOfNode } from "../../model/node/gpus.ts";
import type { Applying } from "../applying.ts";
import { GPU } from "../resources/claims.ts";
import { RESERVATION } from "../resources/reservation.ts";
import { claimsOfJob } from "../resources/reserve-units.ts";

/**
 * Records the GPUs of attempts that were assigned before GPUs were counted. A request for N got the
 * machine's first N from an earlier version, and the node's first N from this one.
 */
export function reserveUncountedGpus(applying: Applying): void {
  const { state } = applying;
  for (const node of state.commonNodes.values()) {
    for (const { id, jobId } of state.liveAttempts(node.id)) {
      const job = state.jobs.get(jobId);
      const amount = job && claimsOfJob(job).find(({ name }) => name === GPU)?.amount;
      if (amount === undefined) continue;
      const count = amount === "all" ? 0 : amount;
      const indexes = Array.from({ length: count }, (_, index) => `${index}`);
      const ids = [...new Set([...indexes, ...gpusOfNode(node).ids.slice(0, count)])];
      applying.put(RESERVATION, { id, nodeId: node.id, units: [{ name: GPU, ids }] });
    }
  }
}
