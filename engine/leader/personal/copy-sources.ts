import type { Holder } from "../../model/blobs/blob-id.ts";
import type { BlobLocation } from "../../model/blobs/manifest.ts";
import type { NodeId } from "../../model/ids.ts";
import { isReachable, locationOf } from "../../scheduler/inputs/blob-holders.ts";
import type { BlobRecord } from "../../state/blobs/blob.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { isPersonalWorker } from "../../state/nodes/personal-workers.ts";

/**
 * A personal worker can deliver a blob as slowly as its owner likes.
 *
 * Invariants: a copy reads from one only if no other holder is reachable. A server gets no more of
 * a worker's blobs until it has finished the earlier ones, so they displace nothing from its orders.
 *
 * Example: w1 sends one byte a second to n1. n1 reports w1 as busy, and copies other users' data.
 */

export const copyLocation = (
  view: ClusterView,
  blob: BlobRecord,
  suspects: ReadonlySet<NodeId>,
): BlobLocation => locationOf(view, { ...blob, holders: sourcesOf(view, blob) }, suspects);

export const hasBusySource = (
  view: ClusterView,
  blob: BlobRecord | undefined,
  busySources: readonly Holder[] = [],
): boolean =>
  blob !== undefined &&
  busySources.length > 0 &&
  sourcesOf(view, blob).some((one) => busySources.includes(one));

function sourcesOf(view: ClusterView, { holders }: BlobRecord): readonly Holder[] {
  const common = holders.filter((holder) => !isPersonalWorker(view, holder));
  return common.some((holder) => isReachable(view, holder)) ? common : holders;
}
