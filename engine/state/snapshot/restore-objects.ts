import { OBJECT_STORE } from "../../model/blobs/blob-id.ts";
import { BLOB, type BlobRecord } from "../blobs/blob.ts";
import { OBJECT_STORE_STATE, objectStoreOf, UNUSED_OBJECT_STORE } from "../blobs/object-store.ts";
import type { ClusterView } from "../cluster-state.ts";
import type { ClusterState } from "../create-state.ts";

/** Whether a blob is still there after the loss of every node. */
export const outlivesNodes = (view: ClusterView, blob: BlobRecord | undefined): boolean =>
  blob !== undefined &&
  objectStoreOf(view) !== undefined &&
  (blob.sizeBytes === 0 || blob.holders.includes(OBJECT_STORE));

/**
 * Keeps the records of the data in object storage. The old cluster may still be running, so its
 * directory becomes a former location, which is only read.
 */
export function restoreObjects(saved: ClusterState, state: ClusterState): void {
  const store = objectStoreOf(saved);
  if (store === undefined) return;
  const formerLocations = [store.location, ...store.formerLocations].filter((one) => one !== "");
  state
    .table(OBJECT_STORE_STATE)
    .put({ ...UNUSED_OBJECT_STORE, id: OBJECT_STORE, formerLocations });
  for (const blob of saved.records(BLOB).values()) {
    if (!outlivesNodes(saved, blob)) continue;
    const holders = blob.holders.filter((holder) => holder === OBJECT_STORE);
    state.table(BLOB).put({ ...blob, holders });
  }
}
