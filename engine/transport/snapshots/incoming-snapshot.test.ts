import { expect, test } from "bun:test";
import { EventEmitter } from "node:events";
import type { TLSSocket } from "node:tls";
import { err, ok } from "../../lib/result.ts";
import type { PeerId, Term } from "../../model/ids.ts";
import type { StorageError } from "../../platform/log-store.ts";
import type { SnapshotStore } from "../../platform/snapshot-store.ts";
import { conf, snapshotAt } from "../../raft/testing/cluster.ts";
import { FakeWorld } from "../../replica/testing/fake-world.ts";
import { MemorySnapshots, snapshotMemory } from "../../storage/snapshots/memory-snapshots.ts";
import { PING } from "../frame-socket.ts";
import { LENGTH_BYTES } from "../frame-splitter.ts";
import { IncomingSnapshot } from "./incoming-snapshot.ts";
import { decodeAck, encodeChunk, encodeStart } from "./snapshot-frames.ts";

const head = { from: 1 as PeerId, to: 2 as PeerId };
const stores = { storeId: "store-1", toStoreId: "store-2" };
const hello = { ...head, ...stores, clusterId: "blue", life: 7, address: "a:1" };
const snapshot = { ...snapshotAt(5, conf([1, 2])), bytes: 9, sha256: "0".repeat(64) };
const offer = { kind: "snapshot", ...head, term: 3 as Term, session: 1, snapshot } as const;

const nothing = () => {};
const owner = {
  onStart: () => ok(hello),
  onArrived: nothing,
  onRejected: nothing,
  onEnd: nothing,
};

/** The connection of a sender, as the receiver sees it. */
class FakeSocket extends EventEmitter {
  /** The frames that the receiver sent to the sender. */
  readonly written: Uint8Array[] = [];

  setNoDelay(): void {}
  destroy(): void {}

  write(bytes: Uint8Array, taken: () => void): void {
    this.written.push(bytes.subarray(LENGTH_BYTES));
    taken();
  }

  /** Delivers a frame from the sender. */
  takes(frame: Uint8Array): void {
    const length = Buffer.alloc(LENGTH_BYTES);
    length.writeUInt32BE(frame.length);
    this.emit("data", Buffer.concat([length, frame]));
  }

  get rejections(): readonly string[] {
    return this.written.flatMap((frame) => decodeAck(frame)?.refusal || []);
  }
}

/** A transfer to a node whose store is `broken`, and the replies to its sender. */
function transferTo(broken: Partial<SnapshotStore>) {
  const world = new FakeWorld();
  const { timers } = world;
  const store = Object.assign(new MemorySnapshots(timers, snapshotMemory()), broken);
  const socket = new FakeSocket();
  const failures: string[] = [];
  const onDiskFailed = ({ detail }: StorageError) => failures.push(detail);
  const watched = { ...owner, onDiskFailed };
  const incoming = { socket: socket as unknown as TLSSocket, store, timers, owner: watched };
  const transfer = new IncomingSnapshot(incoming);
  socket.takes(encodeStart(hello, offer));
  return { world, socket, transfer, failures };
}

test("a node with a full disk delays its rejection, because the sender retries at once", () => {
  const full: StorageError = { kind: "full", detail: "no room" };
  const { world, socket } = transferTo({ received: (_snapshot, done) => done(err(full)) });

  world.advance(5_000);
  expect(socket.rejections).toEqual([]);
  world.advance(10_000);
  expect(socket.rejections).toEqual(["no room"]);
});

test("a node with a full disk stores nothing more during that delay", () => {
  const full: StorageError = { kind: "full", detail: "no room" };
  let requestCount = 0;
  const { world, socket } = transferTo({
    receive: (_snapshot, _offset, _bytes, done) => {
      requestCount += 1;
      done(err(full));
    },
  });
  world.advance(1);

  for (const offset of [0, 3, 6]) socket.takes(encodeChunk(offset, new Uint8Array(3)));

  world.advance(5_000);
  expect({ requestCount, rejections: socket.rejections }).toEqual({
    requestCount: 1,
    rejections: [],
  });
  world.advance(10_000);
  expect(socket.rejections).toEqual(["no room"]);
});

test("a disk failure is reported even if the sender has disconnected", () => {
  const { world, socket, transfer, failures } = transferTo({
    receive: (_snapshot, _offset, _bytes, done) => {
      world.timers.after(100, () => done(err({ kind: "io", detail: "the disk fails" })));
    },
  });
  world.advance(1);
  socket.takes(encodeChunk(0, new Uint8Array(3)));

  transfer.close("a newer transfer has replaced it");
  world.advance(200);

  expect(failures).toEqual(["the disk fails"]);
});

test("a silent sender times out, and a sender that pings is answered", () => {
  const { world, socket } = transferTo({});
  world.advance(20_000);
  socket.takes(PING);
  expect(socket.written.at(-1)).toHaveLength(PING.length);

  world.advance(20_000);
  expect(socket.rejections).toEqual([]);
  world.advance(20_000);
  expect(socket.rejections).toEqual(["the sender is not responding"]);
});
