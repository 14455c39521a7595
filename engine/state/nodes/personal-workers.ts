import type { Holder } from "../../model/blobs/blob-id.ts";
import type { NodeId } from "../../model/ids.ts";
import { PERSONAL_ADDRESS } from "../../model/node/personal-node.ts";
import type { ClusterView, NodeRecord } from "../cluster-state.ts";
import type { NodeRequirements } from "../store/demand.ts";

/**
 * A personal worker runs under one user's account, so she controls all that it sends (ADR-0125).
 *
 * Invariants: its owner comes from the join token, and never changes. It gets only that user's jobs
 * with `here`. It is a worker without an address, whatever it registers. A decision for other users
 * reads `commonNodes`, which omits it.
 *
 * Example: bea's worker w1 registers with ann's account, the servers' machine id and level 1. Ann's
 * jobs still wait for another node, w1 is not exempt from the lease, and the level can rise.
 */

export const personalFields = (
  owner: string,
): Pick<NodeRecord, "owner" | "roles" | "rpcAddress" | "httpAddress"> => ({
  owner,
  roles: ["worker"],
  rpcAddress: PERSONAL_ADDRESS,
  httpAddress: "",
});

export const isPersonalWorker = (view: ClusterView, id: Holder): boolean =>
  view.nodes.get(id as NodeId)?.owner !== undefined;

/** False if the node is a personal worker, and such jobs are not its owner's jobs with `here`. */
export const mayReceive = ({ owner }: NodeRecord, requirements: NodeRequirements): boolean =>
  owner === undefined ||
  (requirements.hereLevel !== undefined &&
    requirements.principal === owner &&
    !requirements.isLesser);

export const workersOf = (view: ClusterView, principal: string): readonly NodeRecord[] =>
  [...view.nodes.values()].filter(({ owner }) => owner === principal);
