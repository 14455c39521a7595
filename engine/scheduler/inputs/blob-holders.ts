import { type Holder, OBJECT_STORE } from "../../model/blobs/blob-id.ts";
import type { BlobLocation, BlobSource } from "../../model/blobs/manifest.ts";
import type { NodeId } from "../../model/ids.ts";
import type { BlobRecord } from "../../state/blobs/blob.ts";
import { objectStoreOf } from "../../state/blobs/object-store.ts";
import type { ClusterView } from "../../state/cluster-state.ts";

export const NO_SUSPECTS: ReadonlySet<NodeId> = new Set();

/** The holders that are still part of the cluster. */
export const holdersOf = (view: ClusterView, { holders }: BlobRecord): readonly Holder[] =>
  holders.filter((holder) => holder === OBJECT_STORE || view.nodes.has(holder));

export function isReachable(view: ClusterView, holder: Holder, suspects = NO_SUSPECTS): boolean {
  if (holder === OBJECT_STORE) return objectStoreOf(view)?.isReadable ?? true;
  return view.nodes.get(holder)?.liveness === "alive" && !suspects.has(holder);
}

/** Reachable nodes first, then the object store, then nodes that are known to be down. */
export function locationOf(
  view: ClusterView,
  blob: BlobRecord,
  suspects = NO_SUSPECTS,
): BlobLocation {
  const rank = (holder: Holder): number =>
    holder === OBJECT_STORE ? 1 : isReachable(view, holder, suspects) ? 0 : 2;
  const holders = holdersOf(view, blob).toSorted((a, b) => rank(a) - rank(b));
  const sources = holders.map((holder) => blobSource(view, holder));
  return { id: blob.id, sizeBytes: blob.sizeBytes, sources };
}

export const blobSource = (view: ClusterView, nodeId: Holder): BlobSource => ({
  nodeId,
  address: nodeId === OBJECT_STORE ? "" : (view.nodes.get(nodeId)?.rpcAddress ?? ""),
});

/** Where to look for an upload that has no record. */
export const liveServers = (view: ClusterView): readonly BlobSource[] =>
  view.servers.filter(({ liveness }) => liveness === "alive").map(({ id }) => blobSource(view, id));
