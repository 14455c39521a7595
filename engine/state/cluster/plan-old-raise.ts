import { OLDEST_LEVEL } from "../../model/feature-level.ts";
import { NOBODY, type NodeId, type PeerId } from "../../model/ids.ts";
import type { ClusterView, NodeRecord } from "../cluster-state.ts";

export type OldCluster = {
  readonly view: Pick<ClusterView, "commonNodes">;
  readonly conf: Readonly<Record<"voters" | "votersOutgoing", readonly PeerId[]>>;
  /** The servers that do not respond to the leader. */
  readonly down: ReadonlySet<NodeId>;
  /** The nl version of this process. */
  readonly version: string;
};

export type OldRaisePlan =
  /** Every node supports `OLDEST_LEVEL`, so the entry is one that 1.6.0 can apply too. */
  | { readonly kind: "raise" }
  /** Without these nodes. */
  | { readonly kind: "force"; readonly nodeIds: readonly NodeId[] }
  /** These servers respond, and would stop at a forced raise. */
  | { readonly kind: "await-restart"; readonly nodeIds: readonly NodeId[] }
  /** These voters are down, and too few others have registered. */
  | { readonly kind: "await-quorum"; readonly nodeIds: readonly NodeId[] };

/** Decides how a cluster below `OLDEST_LEVEL` rises to it, or what it waits for. */
export function planOldRaise({ view, conf, down, version }: OldCluster): OldRaisePlan {
  const nodes = [...view.commonNodes.values()];
  const older = nodes.filter(({ featureLevel }) => featureLevel < OLDEST_LEVEL);
  if (older.length === 0) return { kind: "raise" };

  const unready = nodes.filter((node) => node.peerId !== NOBODY && !canForce(node, version));
  const running = unready.filter(({ id }) => !down.has(id));
  if (running.length > 0) return { kind: "await-restart", nodeIds: idsOf(running) };

  const voters = [conf.voters, conf.votersOutgoing].filter(({ length }) => length > 0);
  const among = (peerIds: readonly PeerId[]) =>
    unready.filter(({ peerId }) => peerIds.includes(peerId));
  if (voters.some((peerIds) => among(peerIds).length * 2 >= peerIds.length)) {
    return { kind: "await-quorum", nodeIds: idsOf(among(voters.flat())) };
  }
  return { kind: "force", nodeIds: idsOf(older) };
}

/** A server that holds the level registers the same one as 1.6.0, so its version must decide. */
const canForce = (node: NodeRecord, version: string): boolean =>
  node.featureLevel > OLDEST_LEVEL ||
  (node.featureLevel === OLDEST_LEVEL && node.version === version);

const idsOf = (nodes: readonly NodeRecord[]): readonly NodeId[] => nodes.map(({ id }) => id);
