import { type Holder, OBJECT_STORE } from "../../../../engine/model/blobs/blob-id.ts";
import { COPY_LIMIT_BYTES } from "../../../../engine/model/blobs/store-limits.ts";
import { BLOB, type BlobRecord } from "../../../../engine/state/blobs/blob.ts";
import type { ClusterView } from "../../../../engine/state/cluster-state.ts";
import { must } from "../../checker.ts";
import type { BlobDisk } from "../../store/blob-disk.ts";

/** By node. A disk stays here, unchanged, after its machine is lost. */
export type Disks = ReadonlyMap<Holder, BlobDisk>;

/**
 * Data with two copies survives the loss of any one node: the holders in a record are different
 * nodes, and each has the blob, unless a fault damaged it there.
 */
export function mustBeWithHolders({ id, holders }: BlobRecord, disks: Disks): void {
  for (const [at, holder] of holders.entries()) {
    const disk = disks.get(holder);
    const hasIt = disk?.blobs.has(id) === true || disk?.onceDamaged.has(id) === true;
    must(hasIt && holders.indexOf(holder) === at, "copies survive", () => {
      return `${id} is recorded on ${holders}, but ${holder} adds no copy`;
    });
  }
}

/** Copies are repaired, so that the next loss is survived too. Returns a blob with only one, or "". */
export function lacksSecondCopy(view: ClusterView, disks: Disks): string {
  if (view.nodes.size < 2) return "";
  for (const { id, holders, sizeBytes, isTrimmed, content } of view.records(BLOB).values()) {
    if (isTrimmed || content === "excerpt" || sizeBytes > COPY_LIMIT_BYTES / 10) continue;
    if (holders.includes(OBJECT_STORE)) continue;
    const members = [...view.nodes.keys()].filter((nodeId) => holders.includes(nodeId));
    const isReadable = members.some((nodeId) => disks.get(nodeId)?.intact(id) !== undefined);
    if (isReadable && members.length < 2) return `${id} has only one copy, on ${members}`;
  }
  return "";
}
