import type { ReservedUnits, ResourcePool } from "../../../proto/gen/nl/v1/shares.ts";
import { type AttemptId, parseAttemptId } from "../../model/ids.ts";
import { gpusOfNode } from "../../model/node/gpus.ts";
import type { ClusterView, NodeRecord } from "../../state/cluster-state.ts";
import { GPU } from "../../state/resources/claims.ts";
import type { Ledger, Pool } from "../../state/resources/ledger.ts";
import { RESERVATION } from "../../state/resources/reservation.ts";
import { RESOURCE, WHOLE_CLUSTER } from "../../state/resources/resource.ts";

export const clusterPools = (view: ClusterView, ledger: Ledger): ResourcePool[] =>
  [...view.records(RESOURCE).values()].flatMap(({ id: name, amounts }) =>
    amounts
      .filter(({ node }) => node === WHOLE_CLUSTER)
      .map(({ node, amount }) => poolMessage(name, node, ledger.namedPool(name, node, amount))),
  );

/** The node's GPUs, and the named resources of which it has an amount. */
export function nodePools(view: ClusterView, ledger: Ledger, node: NodeRecord): ResourcePool[] {
  if (!node.roles.includes("worker")) return [];
  const hasGpus = gpusOfNode(node).ids.length > 0;
  return [...(hasGpus ? [GPU] : []), ...view.records(RESOURCE).keys()].flatMap((name) =>
    ledger
      .poolsOf(node, { name, amount: 1 })
      .filter(({ isOfCluster }) => !isOfCluster)
      .map((pool) => poolMessage(name, node.id, pool)),
  );
}

/** Undefined unless the attempt is live and holds units. */
export function reservedUnits(view: ClusterView, id: AttemptId): ReservedUnits | undefined {
  const units = view.records(RESERVATION).get(id)?.units;
  return units && { units: units.map(({ name, ids }) => ({ name, ids: [...ids] })) };
}

const poolMessage = (name: string, node: string, pool: Pool): ResourcePool => ({
  name,
  node,
  amount: pool.amount,
  used: pool.amount - pool.free,
  holders: pool.holders.map(({ attemptId, ids }) => ({
    jobId: parseAttemptId(attemptId).jobId,
    ids: [...ids],
  })),
});
