import type { PeerId, Term } from "../../../engine/model/ids.ts";
import type {
  SnapshotLink,
  SnapshotLinkEvents,
  SnapshotMessage,
} from "../../../engine/platform/snapshot-link.ts";
import type { SnapshotMeta } from "../../../engine/raft/types.ts";
import { readChunk } from "../../../engine/storage/snapshots/snapshot-bytes.ts";
import type { SnapshotFiles } from "../../../engine/storage/snapshots/snapshot-files.ts";
import { CHUNK_BYTES_MAX } from "../../../engine/transport/snapshots/snapshot-frames.ts";
import { awaitOutcome } from "./single-replica.ts";

const LEADER_ID = 2 as PeerId;
/** The follower believes it is the only voter, and leads itself until the snapshot arrives. */
const TERMS_AHEAD = 1_000;

/** A leader that only sends a snapshot, in the chunks that the real transport uses. */
export class FakeLeader implements SnapshotLink {
  /** The follower's snapshot store. */
  readonly store: SnapshotFiles;
  #onArrived: (message: SnapshotMessage) => void = () => {};

  constructor(store: SnapshotFiles) {
    this.store = store;
  }

  start({ onArrived }: SnapshotLinkEvents): void {
    this.#onArrived = onArrived;
  }

  async ship(snapshot: SnapshotMeta, path: string, to: PeerId): Promise<void> {
    for (let at = 0; at < snapshot.bytes; at += CHUNK_BYTES_MAX) {
      const chunk = await readChunk(path, at, Math.min(CHUNK_BYTES_MAX, snapshot.bytes - at));
      await awaitOutcome<void>((done) => this.store.receive(snapshot, at, chunk, done));
    }
    await awaitOutcome<void>((done) => this.store.verify(snapshot, done));
    const term = (snapshot.term + TERMS_AHEAD) as Term;
    this.#onArrived({ kind: "snapshot", from: LEADER_ID, to, term, session: 1, snapshot });
  }

  setPeers(): void {}
  send(): void {}
  stop(): void {}
}
