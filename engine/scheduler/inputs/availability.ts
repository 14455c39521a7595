import { type Holder, OBJECT_STORE } from "../../model/blobs/blob-id.ts";
import type { NodeId, UnixMillis } from "../../model/ids.ts";
import { hasCollectedFiles } from "../../state/blobs/attempt-data.ts";
import { type BlobRecord, UNSEALED } from "../../state/blobs/blob.ts";
import { isObjectMissing } from "../../state/blobs/object-store.ts";
import { predatesRestore } from "../../state/cluster/restored-index.ts";
import type { Attempt, ClusterView } from "../../state/cluster-state.ts";
import { holdersOf, isReachable } from "./blob-holders.ts";

/** The cluster at one point in time. */
export type Situation = {
  readonly view: ClusterView;
  readonly now: UnixMillis;
  /** Nodes that are not responding, but are not marked as lost yet. */
  readonly suspects: ReadonlySet<NodeId>;
};

export type Availability =
  /** There is nothing to fetch. */
  | { readonly kind: "none" }
  | { readonly kind: "stored"; readonly blob: BlobRecord }
  /** The attempt's node is moving the files into its store. */
  | { readonly kind: "sealing" }
  /**
   * Without a record, as for an attempt that an earlier version ran, only a read can show whether
   * the attempt's node, or a server with a copy, has the files.
   */
  | { readonly kind: "unrecorded"; readonly isNodeUp: boolean }
  /** Only these holders have it, and they are down or do not find it. */
  | { readonly kind: "away"; readonly holders: readonly Holder[]; readonly isNotFound?: boolean }
  /** Every holder has left the cluster or lost its copy. */
  | { readonly kind: "lost" }
  | { readonly kind: "trimmed" }
  /** The attempt's node did not keep all of the files. */
  | { readonly kind: "incomplete"; readonly note: string };

/** A node without progress for longer is probably out of space, so its task host serves the files. */
const SEALING_MILLIS_MAX = 120_000;

export function filesAvailability(situation: Situation, attempt: Attempt): Availability {
  const { view, now, suspects } = situation;
  if (!hasCollectedFiles(view, attempt)) return { kind: "none" };
  const blob = view.blobs.of(attempt.id, "files");
  if (blob !== undefined) return blobAvailability(situation, blob);
  // A restored cluster reuses node names, but its nodes have none of the old files.
  if (predatesRestore(view, attempt.fence)) return { kind: "lost" };
  const isNodeUp = isReachable(view, attempt.nodeId, suspects);
  const unsealed = view.records(UNSEALED).get(attempt.id);
  if (unsealed === undefined) return { kind: "unrecorded", isNodeUp };
  if (!view.nodes.has(attempt.nodeId)) return { kind: "lost" };
  if (!isNodeUp) return { kind: "away", holders: [attempt.nodeId] };
  const isSlow = now - unsealed.since >= SEALING_MILLIS_MAX;
  return isSlow ? { kind: "unrecorded", isNodeUp } : { kind: "sealing" };
}

export function blobAvailability({ view, suspects }: Situation, blob: BlobRecord): Availability {
  if (blob.sizeBytes === 0) return { kind: "none" };
  const holders = holdersOf(view, blob);
  if (holders.length === 0) return { kind: blob.isTrimmed ? "trimmed" : "lost" };
  const isMissing = (holder: Holder): boolean =>
    holder === OBJECT_STORE && isObjectMissing(view, blob.id);
  const isUp = holders.some((holder) => isReachable(view, holder, suspects) && !isMissing(holder));
  if (isUp) return { kind: "stored", blob };
  return { kind: "away", holders, isNotFound: holders.every(isMissing) };
}
