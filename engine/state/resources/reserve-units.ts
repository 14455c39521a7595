import { STORE_LEVEL } from "../../model/feature-level.ts";
import type { AttemptId } from "../../model/ids.ts";
import { gpusOfNode } from "../../model/node/gpus.ts";
import type { Applying } from "../applying.ts";
import type { ClusterView, Job, NodeRecord } from "../cluster-state.ts";
import { type Claim, GPU } from "./claims.ts";
import { Ledger } from "./ledger.ts";
import { RESERVATION } from "./reservation.ts";

export const countsResources = ({ featureLevel }: ClusterView): boolean =>
  featureLevel >= STORE_LEVEL;

const claimsOfJob = ({ spec, principal }: Job): readonly Claim[] =>
  spec.demandOf(principal).requirements.claims;

/** Reserves units for the assignments of one log entry. */
export class UnitReserver {
  readonly #applying: Applying;
  #ledger: Ledger | null = null;

  constructor(applying: Applying) {
    this.#applying = applying;
  }

  /** False if the units are not free, in which case the attempt must not be assigned. */
  reserve(id: AttemptId, job: Job, node: NodeRecord): boolean {
    const { state } = this.#applying;
    const claims = claimsOfJob(job);
    if (claims.length === 0 || !countsResources(state)) return true;
    this.#ledger ??= new Ledger(state);
    const reservation = this.#ledger.reserve(id, node, claims);
    if (reservation !== null) this.#applying.put(RESERVATION, reservation);
    return reservation !== null;
  }
}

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
