import type { NodeId } from "../model/ids.ts";
import type { Replica } from "../replica/replica.ts";

type Progress = ReturnType<Replica["status"]>["raft"]["progress"][number];

/**
 * The nodes that do not respond to the leader's Raft messages, because their process exited or has
 * not responded to this leader yet. This is known long before a heartbeat is missed, but proves
 * nothing, so such nodes are only ranked last.
 */
export const unreachablePeers = (replica: Replica): ReadonlySet<NodeId> =>
  peersThat(replica, ({ active, state }) => !active || state === "probe");

/** The servers that the leader reports as down. */
export const inactivePeers = (replica: Replica): ReadonlySet<NodeId> =>
  peersThat(replica, ({ active }) => !active);

function peersThat(replica: Replica, isSilent: (peer: Progress) => boolean): ReadonlySet<NodeId> {
  const { id, progress } = replica.status().raft;
  const silent = new Set(
    progress.filter((peer) => peer.id !== id && isSilent(peer)).map((peer) => peer.id),
  );
  if (silent.size === 0) return new Set();
  return new Set(
    [...replica.view.commonNodes.values()]
      .filter(({ peerId }) => silent.has(peerId))
      .map((node) => node.id),
  );
}
