import type { SnapshotMeta } from "../raft/types.ts";
import type { Done } from "./completion.ts";
import type { StorageError } from "./log-store.ts";

/**
 * The bytes behind each `SnapshotMeta`. An ID is a plain file name and always identifies the same
 * content; two nodes never choose the same ID. A call sees the effects of earlier calls.
 * Implementations pass `tests/contracts/snapshot-store.ts`.
 */
export interface SnapshotStore {
  /** Starts the file of a snapshot that this node makes. An unfinished earlier one is abandoned. */
  create(id: string): SnapshotWriter;
  /**
   * Reads at most `maxBytes` from `offset` of a complete snapshot; empty at its end. Fails with
   * `corrupt`, returning no data, if the file does not match `snapshot`.
   */
  readChunk(
    snapshot: SnapshotMeta,
    offset: number,
    maxBytes: number,
    done: Done<Uint8Array, StorageError>,
  ): void;
  /**
   * Starts a transfer and returns the offset to resume from. Partial transfers of other snapshots
   * are deleted, because a leader sends only its newest and they would use up the space for it.
   * Fails with `full` when the rest would not fit.
   */
  received(snapshot: SnapshotMeta, done: Done<number, StorageError>): void;
  /** Appends to a transfer; `offset` must equal the bytes already stored. */
  receive(
    snapshot: SnapshotMeta,
    offset: number,
    bytes: Uint8Array,
    done: Done<void, StorageError>,
  ): void;
  /**
   * Checks length and SHA-256 and makes the file durable under its name. On a mismatch it deletes
   * the received data and fails with `corrupt`. An existing complete file is verified again.
   */
  verify(snapshot: SnapshotMeta, done: Done<void, StorageError>): void;
  /** Deletes every snapshot and unfinished transfer but these. */
  keepOnly(ids: readonly string[]): void;
}

export interface SnapshotWriter {
  /**
   * Queues a write. The caller uses `done` for back-pressure and must not change `bytes` before.
   */
  append(bytes: Uint8Array, done: Done<void, StorageError>): void;
  /** Durable when done. */
  finish(done: Done<{ readonly bytes: number; readonly sha256: string }, StorageError>): void;
  /** Pending calls fail with an error. */
  abandon(): void;
}
