import { NOBODY, type PeerId } from "../model/ids.ts";
import type { SnapshotLink } from "../platform/snapshot-link.ts";
import type { PeerAddress, Transport } from "../platform/transport.ts";
import type { ClusterView } from "../state/cluster-state.ts";
import type { Fact } from "../state/fact.ts";

/**
 * The other servers in the replicated table, ordered by ID. Includes servers not yet in the Raft
 * group, so that they are dialled, and servers that just left, so that they learn of their removal.
 */
function peersOf(view: ClusterView, self: PeerId): readonly PeerAddress[] {
  const peers: PeerAddress[] = [];
  for (const node of view.commonNodes.values()) {
    if (node.peerId === NOBODY || node.peerId === self) continue;
    const { peerId, id, storeId, rpcAddress } = node;
    peers.push({ peerId, nodeId: id, storeId, address: rpcAddress });
  }
  return peers.sort((left, right) => left.peerId - right.peerId);
}

export const changesPeers = ({ kind }: Fact): boolean =>
  kind === "node-changed" || kind === "node-removed";

type Links = { readonly transport: Transport; readonly snapshotLink: SnapshotLink };

/** Passes the peers to the transport and the snapshot link, but only when the table has changed. */
export class PeerTable {
  readonly #links: Links;
  readonly #self: PeerId;
  #known = "";

  constructor(links: Links, self: PeerId) {
    this.#links = links;
    this.#self = self;
  }

  update(view: ClusterView): void {
    const peers = peersOf(view, this.#self);
    const text = JSON.stringify([peers, view.nextPeerId]);
    if (text === this.#known) return;
    this.#known = text;
    this.#links.transport.setPeers(peers, view.nextPeerId);
    this.#links.snapshotLink.setPeers(peers);
  }
}
