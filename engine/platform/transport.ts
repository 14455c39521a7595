import type { NodeId, PeerId, UnixMillis } from "../model/ids.ts";
import type { Message } from "../raft/types.ts";

/** A peer's address, and the identity that it must present in the handshake. */
export type PeerAddress = {
  readonly peerId: PeerId;
  readonly nodeId: NodeId;
  readonly storeId: string;
  /** `host:port` of its gRPC listener. */
  readonly address: string;
};

/** A member, with its former store ID, that reports its recovery `ageMillis` ago. */
export type Successor = PeerAddress & { readonly ageMillis: number };

export type TransportEvent =
  /** `clockAt`: the sender's wall clock when it sent the message; 0 = not reported. */
  | { readonly kind: "message"; readonly message: Message; readonly clockAt: UnixMillis }
  /** The last stream to or from this peer closed. */
  | { readonly kind: "peer-closed"; readonly peer: PeerId }
  /** A redial was refused: nothing is listening, so the process is gone (contract 17). */
  | { readonly kind: "peer-down"; readonly peer: PeerId }
  | { readonly kind: "peer-opened"; readonly peer: PeerId }
  /** This member, verified by its store ID, reports that this node was permanently removed. */
  | { readonly kind: "removed-by"; readonly peer: PeerId; readonly detail: string };

/**
 * Carries Raft messages between peers. Lossy by contract: it may drop, never blocks, keeps the
 * order per peer, and never delivers what was queued by or for an earlier life of a process.
 * Implementations pass `tests/contracts/transport.ts`.
 */
export interface Transport {
  /** Events arrive on the receiver's own turn, never inside `send`. */
  start(onEvent: (event: TransportEvent) => void): void;
  /**
   * Replaces the table of peers and closes links to peers no longer in it. A missing ID below
   * `nextPeerId` is notified of its removal. Other IDs are admitted, as the table may be stale.
   */
  setPeers(peers: readonly PeerAddress[], nextPeerId: PeerId): void;
  /** Sends a batch before returning. Only a commit notification may wait for the next message. */
  send(messages: readonly Message[]): void;
  stop(): void;
}
