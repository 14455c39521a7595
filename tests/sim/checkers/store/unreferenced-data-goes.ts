import { BLOB, UNSEALED } from "../../../../engine/state/blobs/blob.ts";
import type { ClusterView } from "../../../../engine/state/cluster-state.ts";
import type { Disks } from "./copies-survive.ts";

/** Nothing unreferenced stays, in the state or on a disk. Returns what is left over, or "". */
export const leftOver = (view: ClusterView, disks: Disks): string =>
  leftInState(view) || leftOnDisk(view, disks);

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
