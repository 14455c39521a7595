import type { NodeId } from "../model/ids.ts";
import type { Replica } from "../replica/replica.ts";

/**
 * The nodes that do not respond to the leader's Raft messages, because their process exited or has
 * not responded to this leader yet. This is known long before a heartbeat is missed, but proves
 * nothing, so such nodes are only ranked last.
 */
export function unreachablePeers(replica: Replica): ReadonlySet<NodeId> {
  const { id, progress } = replica.status().raft;
  const silent = new Set(
    progress
      .filter((peer) => peer.id !== id && (!peer.active || peer.state === "probe"))
      .map((peer) => peer.id),
  );
  return new Set(
    [...replica.view.nodes.values()]
      .filter(({ peerId }) => silent.has(peerId))
      .map((node) => node.id),
  );
}
