import type { Message } from "../raft/types.ts";
import type { StorageError } from "./log-store.ts";
import type { PeerAddress } from "./transport.ts";

export type SnapshotMessage = Extract<Message, { kind: "snapshot" }>;

export type SnapshotLinkEvents = {
  /** The snapshot is in this node's store, complete and verified; the core may get the message. */
  readonly onArrived: (message: SnapshotMessage) => void;
  /** This node's disk failed while receiving, so the node must stop. */
  readonly onDiskFailed: (error: StorageError) => void;
};

/**
 * Transfers snapshots between the `SnapshotStore`s of two nodes, outside the Raft stream: in
 * chunks, rate-limited, and resuming interrupted attempts. Implementations pass
 * `tests/contracts/snapshot-link.ts`. Callbacks run on their own turn, and never after `stop`.
 */
export interface SnapshotLink {
  start(events: SnapshotLinkEvents): void;
  /**
   * At most one transfer for each peer: a later one replaces it, which is then not delivered.
   * `done(true)` once the receiver holds and has verified it. After `false` the driver decides.
   */
  send(message: SnapshotMessage, done: (delivered: boolean) => void): void;
  /** Replaces the table of peers, and aborts transfers with peers that are not in it. */
  setPeers(peers: readonly PeerAddress[]): void;
  stop(): void;
}
