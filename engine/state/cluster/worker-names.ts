import { V1_LEVEL } from "../../model/feature-level.ts";
import type { NodeId } from "../../model/ids.ts";
import type { Applying } from "../applying.ts";
import type { ClusterView } from "../cluster-state.ts";
import { number, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/**
 * Every name from `w1` to this number has been in use. One record thus rejects the certificates of
 * any number of temporary workers that have left, where a record for each would evict older ones.
 */
type WorkerNames = { readonly id: string; readonly lastNumber: number };

/** The id of the only record. */
const WORKERS = "workers";

export const WORKER_NAMES = recordKind<WorkerNames>({
  name: "worker-names",
  number: 103,
  level: V1_LEVEL,
  deletion: "never",
  isRestored: true,
  fields: { id: word(), lastNumber: number() },
});

export const lastWorkerNumber = (view: ClusterView): number =>
  view.records(WORKER_NAMES).get(WORKERS)?.lastNumber ?? 0;

/** Call it only with the lowest unused name. */
export function noteWorkerName(applying: Applying, nodeId: NodeId): void {
  applying.put(WORKER_NAMES, { id: WORKERS, lastNumber: workerNumber(nodeId) });
}

/** Whether the name is known to have been in use without a record of its own. */
export const isCountedName = (view: ClusterView, nodeId: NodeId): boolean =>
  workerNumber(nodeId) <= lastWorkerNumber(view);

/** Whether a node with this name has left the cluster. */
export const wasRemoved = (view: ClusterView, nodeId: NodeId): boolean =>
  view.formerNodes.has(nodeId) || (!view.nodes.has(nodeId) && isCountedName(view, nodeId));

const workerNumber = (nodeId: NodeId): number =>
  /^w[1-9]\d*$/.test(nodeId) ? Number(nodeId.slice(1)) : Number.POSITIVE_INFINITY;
