import { type Holder, OBJECT_STORE } from "../../model/blobs/blob-id.ts";
import { isReachable } from "../../scheduler/inputs/blob-holders.ts";
import type { BlobRecord } from "../../state/blobs/blob.ts";
import { isObjectStoreWritable } from "../../state/blobs/object-store.ts";
import type { ClusterView, NodeRecord } from "../../state/cluster-state.ts";
import type { LeaderSettings } from "../settings.ts";

/**
 * `evacuate`: every copy that counts is on a draining node. `second`: there is only one, or none in
 * object storage. `optional`: there is only one, but another must not displace any data.
 */
export type CopyNeed = "evacuate" | "second" | "optional" | null;

export type CopyPolicy = Pick<LeaderSettings, "copyLimitBytes" | "copiesLargerData"> & {
  /** The holders whose copies do not replace that of a draining node. */
  readonly unresponsive: ReadonlySet<Holder>;
};

/** The one rule for when a blob is copied. Null too if no holder can be read. */
export function copyNeed(view: ClusterView, blob: BlobRecord, policy: CopyPolicy): CopyNeed {
  const reachable = blob.holders.filter((holder) => isReachable(view, holder));
  const isDraining = (holder: Holder): boolean => Boolean(nodeOf(view, holder)?.drain);
  // The service keeps its own copies, also during an outage.
  const isStaying = (holder: Holder): boolean =>
    (holder === OBJECT_STORE || (reachable.includes(holder) && !isDraining(holder))) &&
    !policy.unresponsive.has(holder);
  if (reachable.some(isDraining) && !blob.holders.some(isStaying)) return "evacuate";
  if (reachable.length === 0 || blob.holders.includes(OBJECT_STORE)) return null;
  if (isObjectStoreWritable(view)) return "second";
  const staying = reachable.filter((holder) => nodeOf(view, holder)?.seat !== "leaving");
  if (staying.length >= 2 || blob.isTrimmed || blob.content === "excerpt") return null;
  if (blob.content === "upload" || blob.sizeBytes <= policy.copyLimitBytes) return "second";
  return policy.copiesLargerData ? "optional" : null;
}

/** Copies go to servers that are staying. */
export const takesCopies = ({ roles, liveness, drain }: NodeRecord): boolean =>
  roles.includes("server") && liveness === "alive" && drain === null;

const nodeOf = (view: ClusterView, holder: Holder): NodeRecord | undefined =>
  holder === OBJECT_STORE ? undefined : view.nodes.get(holder);
