import { OBJECT_STORE } from "../../model/blobs/blob-id.ts";
import { backupDirectory, objectName, parentUrl } from "../../model/node/object-store-settings.ts";
import { BLOB, type BlobRecord } from "../blobs/blob.ts";
import {
  OBJECT_STORE_STATE,
  objectStoreOf,
  readableLocations,
  UNUSED_OBJECT_STORE,
} from "../blobs/object-store.ts";
import type { ClusterView } from "../cluster-state.ts";
import type { ClusterState } from "../create-state.ts";

/** Whether a blob is still there after the loss of every node. */
export const outlivesNodes = (view: ClusterView, blob: BlobRecord | undefined): boolean =>
  blob !== undefined &&
  objectStoreOf(view) !== undefined &&
  (blob.sizeBytes === 0 || blob.holders.includes(OBJECT_STORE));

/** The old cluster may still be running, so its directory becomes a former location, which is only read. */
export function leaveLocation(old: ClusterView, state: ClusterState): void {
  if (objectStoreOf(old) === undefined) return;
  const formerLocations = readableLocations(old);
  state
    .table(OBJECT_STORE_STATE)
    .put({ ...UNUSED_OBJECT_STORE, id: OBJECT_STORE, formerLocations });
}

/** Keeps the records of the data in object storage. */
export function restoreObjects(saved: ClusterState, state: ClusterState): void {
  leaveLocation(saved, state);
  for (const blob of saved.records(BLOB).values()) {
    if (!outlivesNodes(saved, blob)) continue;
    const holders = blob.holders.filter((holder) => holder === OBJECT_STORE);
    state.table(BLOB).put({ ...blob, holders });
  }
}

/**
 * Makes a restored cluster read first from the directory of its backup, and from the directories
 * next to it that have the names of its other locations. The bucket may be a copy of the original.
 */
export function readNextToBackup(state: ClusterState, backupUrl: string): void {
  const store = objectStoreOf(state);
  const directory = parentUrl(parentUrl(backupUrl));
  if (store === undefined || parentUrl(backupUrl) !== backupDirectory(directory)) return;
  const isBucket = directory.split("/").length === 3;
  const others = isBucket ? [] : store.formerLocations.slice(1);
  const siblings = others.map((one) => `${parentUrl(directory)}/${objectName(one)}`);
  const formerLocations = [...new Set([directory, ...siblings, ...store.formerLocations])];
  state.table(OBJECT_STORE_STATE).put({ ...store, id: OBJECT_STORE, formerLocations });
}
