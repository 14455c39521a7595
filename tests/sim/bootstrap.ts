import type { Index, NodeId, PeerId, Term, UnixMillis } from "../../engine/model/ids.ts";
import type { SnapshotMeta } from "../../engine/raft/types.ts";
import { createState } from "../../engine/state/create-state.ts";
import { encodeState } from "../../engine/state/snapshot/state-walk.ts";
import { digestOf } from "../../engine/storage/snapshots/snapshot-bytes.ts";
import { EPOCH_MILLIS } from "./world/sim-process.ts";

export const CLUSTER_ID = "sim";

export const storeIdOf = (nodeId: NodeId): string => `store-${nodeId}`;
export const rpcAddressOf = (nodeId: NodeId): string => `${nodeId}:7171`;
export const httpAddressOf = (nodeId: NodeId): string => `${nodeId}:7181`;

/** The snapshot at index 1 that every node of a run starts from: all of them vote. */
export function bootstrapMeta(nodeCount: number, featureLevel: number): SnapshotMeta {
  const digest = digestOf(bootstrapBytes(nodeCount, featureLevel));
  return bootstrapSnapshot(nodeCount, { bytes: digest.bytes, sha256: digest.sha256() });
}

/** The same for a state machine of another kind. */
export const bootstrapSnapshot = (
  nodeCount: number,
  file: Pick<SnapshotMeta, "bytes" | "sha256">,
): SnapshotMeta => ({
  index: 1 as Index,
  term: 1 as Term,
  conf: {
    voters: peersTo(nodeCount),
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
    autoLeave: false,
  },
  id: "founding",
  ...file,
});

const peersTo = (nodeCount: number): readonly PeerId[] =>
  Array.from({ length: nodeCount }, (_, i) => (i + 1) as PeerId);

const bytesByCount = new Map<string, Uint8Array>();

/** The bytes of that snapshot. They are never modified, so all runs share them. */
export function bootstrapBytes(nodeCount: number, featureLevel: number): Uint8Array {
  const key = `${nodeCount} ${featureLevel}`;
  const known = bytesByCount.get(key);
  if (known !== undefined) return known;
  const nodeIds = peersTo(nodeCount).map((peerId) => `n${peerId}` as NodeId);
  const bytes = encodeBootstrap(nodeIds, featureLevel);
  bytesByCount.set(key, bytes);
  return bytes;
}

function encodeBootstrap(nodeIds: readonly NodeId[], featureLevel: number): Uint8Array {
  const bootstrap = createState({
    featureLevel,
    clusterId: CLUSTER_ID,
    clusterName: CLUSTER_ID,
    at: EPOCH_MILLIS as UnixMillis,
    members: nodeIds.map((nodeId, i) => ({
      nodeId,
      peerId: (i + 1) as PeerId,
      storeId: storeIdOf(nodeId),
      rpcAddress: rpcAddressOf(nodeId),
      httpAddress: httpAddressOf(nodeId),
    })),
  });
  return encodeState(bootstrap);
}
