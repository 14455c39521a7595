import { type Holder, OBJECT_STORE } from "../../model/blobs/blob-id.ts";
import { isReachable } from "../../scheduler/inputs/blob-holders.ts";
import type { BlobRecord } from "../../state/blobs/blob.ts";
import { failureDomain, spansDomains } from "../../state/blobs/failure-domain.ts";
import { isObjectStoreWritable } from "../../state/blobs/object-store.ts";
import type { ClusterView, NodeRecord } from "../../state/cluster-state.ts";
import { isPersonalWorker } from "../../state/nodes/personal-workers.ts";
import type { LeaderSettings } from "../settings.ts";

/**
 * `evacuate`: every copy that counts is on a draining node. `second`: there is only one, or none in
 * object storage. `optional`: there is only one, but another must not displace any data. `spread`:
 * there are several, but all on one machine.
 */
export type CopyNeed = "evacuate" | "second" | "optional" | "spread" | null;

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
    !policy.unresponsive.has(holder) &&
    !isPersonalWorker(view, holder);
  if (reachable.some(isDraining) && !blob.holders.some(isStaying)) return "evacuate";
  if (reachable.length === 0 || blob.holders.includes(OBJECT_STORE)) return null;
  if (isObjectStoreWritable(view)) return "second";
  const staying = stayingHolders(view, blob);
  if (spansDomains(view, staying) || blob.isTrimmed || blob.content === "excerpt") return null;
  const isRequired = blob.content === "upload" || blob.sizeBytes <= policy.copyLimitBytes;
  if (!isRequired && !policy.copiesLargerData) return null;
  if (staying.length >= 2) return "spread";
  return isRequired ? "second" : "optional";
}

/** Whether a copy on `target` would survive the loss of the machines that have the blob. */
export function addsDomain(view: ClusterView, blob: BlobRecord, target: Holder): boolean {
  const domain = failureDomain(view, target);
  return stayingHolders(view, blob).every((holder) => failureDomain(view, holder) !== domain);
}

/** Whether trimming waits for this copy. */
export const isAwaited = (need: CopyNeed): boolean => need === "evacuate" || need === "second";

/** Copies go to servers that are staying. */
export const takesCopies = ({ roles, liveness, drain }: NodeRecord): boolean =>
  roles.includes("server") && liveness === "alive" && drain === null;

const stayingHolders = (view: ClusterView, { holders }: BlobRecord): readonly Holder[] =>
  holders.filter(
    (holder) =>
      isReachable(view, holder) &&
      nodeOf(view, holder)?.seat !== "leaving" &&
      !isPersonalWorker(view, holder),
  );

const nodeOf = (view: ClusterView, holder: Holder): NodeRecord | undefined =>
  holder === OBJECT_STORE ? undefined : view.nodes.get(holder);
