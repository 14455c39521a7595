import { BLOB, UNSEALED } from "../../../../engine/state/blobs/blob.ts";
import type { ClusterView } from "../../../../engine/state/cluster-state.ts";
import type { Disks } from "./copies-survive.ts";

/** A new upload is needed for longer than a run takes. */
const UPLOAD_BYTES_MAX = 8_192;

/** Nothing unreferenced stays, in the state or on a disk. Returns what is left over, or "". */
export const leftOver = (view: ClusterView, disks: Disks): string =>
  leftInState(view) || leftOnDisk(view, disks);

/** Once no job needs anything, each store returns to its limit. Returns one that has not, or "". */
export function overLimit(view: ClusterView, disks: Disks): string {
  const full = [...view.nodes.keys()].find(
    (id) => (disks.get(id)?.excessBytes ?? 0) > UPLOAD_BYTES_MAX,
  );
  return full === undefined ? "" : `${full} stays over its limit`;
}

function leftInState(view: ClusterView): string {
  for (const { id, attemptId } of view.records(BLOB).values()) {
    if (attemptId !== "" && !view.attempt(attemptId)) return `the record of ${id} outlives its job`;
  }
  for (const { id, nodeId } of view.records(UNSEALED).values()) {
    if (view.nodes.has(nodeId) || !view.attempt(id)) return `the data of ${id} is not stored`;
  }
  return "";
}

function leftOnDisk(view: ClusterView, disks: Disks): string {
  const records = view.records(BLOB);
  for (const nodeId of view.nodes.keys()) {
    const disk = disks.get(nodeId);
    for (const id of disk?.blobs.keys() ?? []) {
      const isReferenced = records.has(id) || disk?.newUploads.has(id);
      if (!isReferenced) return `${nodeId} keeps ${id}, which nothing refers to`;
    }
  }
  return "";
}
