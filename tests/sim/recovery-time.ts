import type { NodeId } from "../../engine/model/ids.ts";
import { BLOB } from "../../engine/state/blobs/blob.ts";
import type { ClusterView } from "../../engine/state/cluster-state.ts";
import type { NodeProfile } from "./node/node-profile.ts";

/** By then every job must be finished on every node. */
const RECOVERY_MILLIS_MAX = 25_000;
/** Their jobs may all have to pass through one slot, with slow disks. */
const QUEUES_RECOVERY_MILLIS_MAX = 120_000;
/**
 * A leave waits for ten lost-node timeouts if the node does not store the data of its tasks, or
 * does not serve the last copy of some data.
 */
const DATA_RECOVERY_MILLIS_MAX = 45_000;

/** The limit never falls: a wait that has ended has still taken its time. */
export function recoveryLimit(
  profile: NodeProfile,
  views: () => readonly ClusterView[],
): () => number {
  let millis = 0;
  return () => {
    millis = Math.max(millis, recoveryMillisMax(profile, views()[0]));
    return millis;
  };
}

function recoveryMillisMax(profile: NodeProfile, view: ClusterView | undefined): number {
  const { isAboutQueues, isAboutData, temporaryWorkerCount } = profile;
  if (isAboutQueues || temporaryWorkerCount !== undefined) return QUEUES_RECOVERY_MILLIS_MAX;
  return isAboutData || (view && isLastCopyLeaving(view))
    ? DATA_RECOVERY_MILLIS_MAX
    : RECOVERY_MILLIS_MAX;
}

const isLastCopyLeaving = (view: ClusterView): boolean =>
  [...view.records(BLOB).values()].some(
    ({ holders }) =>
      holders.length > 0 && holders.every((id) => view.nodes.get(id as NodeId)?.seat === "leaving"),
  );
