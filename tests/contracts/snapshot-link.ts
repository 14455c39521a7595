import { afterEach, describe, expect, test } from "bun:test";
import { err, ok } from "../../engine/lib/result.ts";
import type { NodeId, PeerId, Term } from "../../engine/model/ids.ts";
import { bunTimers } from "../../engine/node/bun-platform.ts";
import type { StorageError } from "../../engine/platform/log-store.ts";
import type { SnapshotLink, SnapshotMessage } from "../../engine/platform/snapshot-link.ts";
import type { SnapshotStore } from "../../engine/platform/snapshot-store.ts";
import type { PeerAddress } from "../../engine/platform/transport.ts";
import type { SnapshotMeta } from "../../engine/raft/types.ts";
import {
  MemorySnapshots,
  type SnapshotMemory,
  snapshotMemory,
} from "../../engine/storage/snapshots/memory-snapshots.ts";
import { metaOf } from "./snapshot-store.ts";

export type LinkNodeOptions = {
  readonly peerId: number;
  readonly store: SnapshotStore;
  readonly storeId?: string;
  /** Presents a user certificate instead of a node certificate. */
  readonly isUser?: boolean;
  /** Reuses the address of a node that was killed. */
  readonly at?: PeerAddress;
};

export type LinkNode = {
  readonly link: SnapshotLink;
  readonly address: PeerAddress;
  /** As the replica does: for the handshakes and for the link. */
  setPeers(peers: readonly PeerAddress[]): void;
  /** Simulates the death of the process. */
  kill(): Promise<void>;
};

export type SnapshotLinkLab = {
  /** The chunk size of its links, and how many chunks they send ahead of the receiver. */
  readonly chunkBytes: number;
  readonly windowBytes: number;
  create(options: LinkNodeOptions): Promise<LinkNode>;
};

const CHUNKS = 6;

/** What every `SnapshotLink` promises, on the fake and on the real one. */
export function snapshotLinkContract(name: string, createLab: () => SnapshotLinkLab): void {
  describe(`snapshot link contract: ${name}`, () => {
    let running: LinkNode[] = [];
    afterEach(async () => {
      for (const node of running) await node.kill();
      running = [];
    });

    const lab = createLab();
    const bytes = Uint8Array.from(
      { length: lab.chunkBytes * CHUNKS - 100 },
      (_, at) => at * 7 + (at >> 8),
    );
    const snapshot = metaOf("n1-9", bytes);

    async function start(
      peerId: number,
      options: Partial<LinkNodeOptions> & { readonly memory?: SnapshotMemory } = {},
    ): Promise<Member> {
      const { memory = snapshotMemory(), ...others } = options;
      const store = new WatchedStore(new MemorySnapshots(timers, memory));
      const node = await lab.create({ peerId, store, ...others });
      running.push(node);
      return new Member(node, store, memory);
    }

    const holder = () => start(1, { memory: snapshotMemory([[snapshot.id, bytes]]) });

    test("delivers a complete snapshot, and notifies both sides once", async () => {
      const [a, b] = [await holder(), await start(2)];
      introduce([a, b]);

      expect(await a.sends(offer(snapshot))).toBe(true);

      await b.arrivals(1);
      expect(b.arrived).toEqual([offer(snapshot)]);
      expect(await b.read(snapshot)).toEqual(bytes);
    });

    test("does not resend what the receiver already has", async () => {
      const memory = snapshotMemory([[snapshot.id, bytes]]);
      const [a, b] = [await holder(), await start(2, { memory })];
      introduce([a, b]);

      expect(await a.sends(offer(snapshot))).toBe(true);

      await b.arrivals(1);
      expect(b.store.receivedAt).toEqual([]);
    });

    test("resumes after an interruption at every chunk boundary", async () => {
      const a = await holder();
      let b = await start(2);
      const { memory } = b;
      introduce([a, b]);
      for (let cut = 1; cut < CHUNKS; cut++) {
        b.store.hold();
        const sent = a.sends(offer(snapshot));
        await b.store.when(1);
        await b.node.kill();
        expect(await sent).toBe(false);
        b = await start(2, { memory, at: b.node.address });
        introduce([a, b]);
      }

      expect(await a.sends(offer(snapshot))).toBe(true);

      expect(b.store.receivedAt).toEqual([(CHUNKS - 1) * lab.chunkBytes]);
      expect(await b.read(snapshot)).toEqual(bytes);
    });

    test("rejects bytes other than those announced, and starts over", async () => {
      const corrupted = bytes.slice();
      corrupted[777] = (corrupted[777] ?? 0) ^ 1;
      // The sender's stored snapshot was verified, and is then corrupted in transit.
      const memory = snapshotMemory([[snapshot.id, bytes]]);
      const [a, b] = [await start(1, { memory }), await start(2)];
      introduce([a, b]);
      a.store.tamper = (offset, chunk) => corrupted.slice(offset, offset + chunk.length);

      expect(await a.sends(offer(snapshot))).toBe(false);
      expect(b.arrived).toEqual([]);
      a.store.tamper = null;
      expect(await a.sends(offer(snapshot))).toBe(true);
      expect(await b.read(snapshot)).toEqual(bytes);
    });

    test("a receiver is notified when its disk fails", async () => {
      const [a, b] = [await holder(), await start(2)];
      introduce([a, b]);
      b.store.failure = { kind: "io", detail: "the disk fails" };

      expect(await a.sends(offer(snapshot))).toBe(false);

      expect(b.failures).toEqual(["the disk fails"]);
      expect(b.arrived).toEqual([]);
    });

    test("a later snapshot for the same peer replaces the one in progress", async () => {
      const later = bytes.slice().reverse();
      const next = metaOf("n1-10", later);
      const memory = snapshotMemory([
        [snapshot.id, bytes],
        [next.id, later],
      ]);
      const [a, b] = [await start(1, { memory }), await start(2)];
      introduce([a, b]);
      const first = a.sends(offer(snapshot));
      await b.store.when(2);

      const second = a.sends(offer(next));

      expect(await Promise.all([first, second])).toEqual([false, true]);
      await b.arrivals(1);
      expect(b.arrived).toEqual([offer(next)]);
    });

    test("two peers are served concurrently", async () => {
      const [a, b, c] = [await holder(), await start(2), await start(3)];
      introduce([a, b, c]);

      const sent = [a.sends(offer(snapshot)), a.sends({ ...offer(snapshot), to: 3 as PeerId })];

      expect(await Promise.all(sent)).toEqual([true, true]);
      expect(await c.read(snapshot)).toEqual(bytes);
    });

    test("reads no further ahead than its window when the receiver is slow", async () => {
      const long = new Uint8Array(lab.windowBytes + 8 * lab.chunkBytes).fill(7);
      const meta = metaOf("n1-long", long);
      const memory = snapshotMemory([[meta.id, long]]);
      const [a, b] = [await start(1, { memory }), await start(2)];
      introduce([a, b]);
      const release = b.store.hold();

      const sent = a.sends(offer(meta));
      await b.store.when(1);
      await a.store.quiet();
      const ahead = a.store.readUpTo;
      release();

      expect(ahead).toBeLessThanOrEqual(lab.windowBytes + lab.chunkBytes);
      expect(await sent).toBe(true);
    });

    test("does not deliver to an unknown or absent peer", async () => {
      const a = await holder();
      const stopped = await start(2);
      await stopped.node.kill();

      expect(await a.sends(offer(snapshot))).toBe(false);
      introduce([a, stopped]);
      expect(await a.sends(offer(snapshot))).toBe(false);
    });

    test("aborts a transfer to a peer that leaves the table", async () => {
      const [a, b] = [await holder(), await start(2)];
      introduce([a, b]);
      b.store.hold();
      const sent = a.sends(offer(snapshot));
      await b.store.when(1);

      a.node.setPeers([]);

      expect(await sent).toBe(false);
      expect(b.arrived).toEqual([]);
    });

    test("a stopped link reports nothing more, and the other side detects it", async () => {
      const [a, b] = [await holder(), await start(2)];
      introduce([a, b]);
      let reportCount = 0;
      b.store.hold();
      a.node.link.send(offer(snapshot), () => {
        reportCount += 1;
      });
      await b.store.when(1);

      a.node.link.stop();
      await b.store.release();

      expect(reportCount).toBe(0);
      expect(b.arrived).toEqual([]);
    });

    test("a receiver that stops ends the transfer", async () => {
      const [a, b] = [await holder(), await start(2)];
      introduce([a, b]);
      b.store.hold();
      const sent = a.sends(offer(snapshot));
      await b.store.when(1);

      b.node.link.stop();

      expect(await sent).toBe(false);
      expect(b.arrived).toEqual([]);
    });

    test("a user certificate cannot send a snapshot", async () => {
      const a = await start(1, { isUser: true, memory: snapshotMemory([[snapshot.id, bytes]]) });
      const b = await start(2);
      introduce([a, b]);

      expect(await a.sends(offer(snapshot))).toBe(false);
      expect(b.store.receivedAt).toEqual([]);
    });

    test("a sender with a different data directory than it joined with is rejected", async () => {
      const [a, b] = [await holder(), await start(2)];
      introduce([a, b]);
      b.node.setPeers([{ ...a.node.address, storeId: "another" }]);

      expect(await a.sends(offer(snapshot))).toBe(false);
      expect(b.store.receivedAt).toEqual([]);
    });

    test("a receiver whose data directory has changed gets nothing", async () => {
      const [a, b] = [await holder(), await start(2)];
      introduce([a, b]);
      a.node.setPeers([{ ...b.node.address, storeId: "another" }]);

      expect(await a.sends(offer(snapshot))).toBe(false);
      expect(b.store.receivedAt).toEqual([]);
    });
  });
}

const timers = bunTimers();

const offer = (snapshot: SnapshotMeta): SnapshotMessage => ({
  kind: "snapshot",
  from: 1 as PeerId,
  to: 2 as PeerId,
  term: 3 as Term,
  session: 5,
  snapshot,
});

function introduce(members: readonly Member[]): void {
  for (const member of members) {
    const others = members.filter((other) => other !== member);
    member.node.setPeers(others.map(({ node }) => node.address));
  }
}

/** A store that records its calls and can be made to block. */
class WatchedStore implements SnapshotStore {
  readonly create: SnapshotStore["create"];
  readonly received: SnapshotStore["received"];
  readonly verify: SnapshotStore["verify"];
  readonly keepOnly: SnapshotStore["keepOnly"];
  readonly receivedAt: number[] = [];
  readUpTo = 0;
  /** The error that every chunk gets from now on. */
  failure: StorageError | null = null;
  tamper: ((offset: number, chunk: Uint8Array) => Uint8Array) | null = null;
  readonly #inner: SnapshotStore;
  #held: (() => void)[] | null = null;
  #waiting: { readonly count: number; readonly met: () => void }[] = [];

  constructor(inner: SnapshotStore) {
    this.#inner = inner;
    this.create = inner.create.bind(inner);
    this.received = inner.received.bind(inner);
    this.verify = inner.verify.bind(inner);
    this.keepOnly = inner.keepOnly.bind(inner);
  }

  readChunk: SnapshotStore["readChunk"] = (snapshot, offset, maxBytes, done) => {
    this.#inner.readChunk(snapshot, offset, maxBytes, (read) => {
      this.readUpTo = Math.max(this.readUpTo, offset + (read.ok ? read.value.length : 0));
      done(read.ok && this.tamper !== null ? ok(this.tamper(offset, read.value)) : read);
    });
  };

  receive: SnapshotStore["receive"] = (snapshot, offset, bytes, done) => {
    this.receivedAt.push(offset);
    const { failure } = this;
    if (failure !== null) {
      timers.soon(() => done(err(failure)));
      return;
    }
    this.#inner.receive(snapshot, offset, bytes, (received) => {
      const held = this.#held;
      if (held === null) done(received);
      else held.push(() => done(received));
      for (const { count, met } of this.#waiting) if (this.receivedAt.length >= count) met();
    });
  };

  /** Resolves once this many chunks have been received. */
  when(count: number): Promise<void> {
    return new Promise((met) => this.#waiting.push({ count, met }));
  }

  /** From now on no chunk is answered, until the returned function is called. */
  hold(): () => void {
    this.#held = [];
    return () => {
      const held = this.#held ?? [];
      this.#held = null;
      for (const notify of held) notify();
    };
  }

  /** Responds to the held chunks, and resolves a few turns later. */
  async release(): Promise<void> {
    const held = this.#held ?? [];
    this.#held = null;
    for (const notify of held) notify();
    await quietTurns();
  }

  /** Resolves when nothing has been read for several turns. */
  async quiet(): Promise<void> {
    for (let before = -1; before !== this.readUpTo; await quietTurns()) before = this.readUpTo;
  }
}

/** A long time for traffic within this process and over loopback. */
const quietTurns = (): Promise<void> => Bun.sleep(50);

class Member {
  readonly node: LinkNode;
  readonly store: WatchedStore;
  /** Outlives the process. */
  readonly memory: SnapshotMemory;
  readonly arrived: SnapshotMessage[] = [];
  readonly failures: string[] = [];
  #onArrival: () => void = () => {};

  constructor(node: LinkNode, store: WatchedStore, memory: SnapshotMemory) {
    this.node = node;
    this.memory = memory;
    this.store = store;
    node.link.start({
      onArrived: (message) => {
        this.arrived.push(message);
        this.#onArrival();
      },
      onDiskFailed: (error) => this.failures.push(error.detail),
    });
  }

  sends(message: SnapshotMessage): Promise<boolean> {
    return new Promise((resolve) => this.node.link.send(message, resolve));
  }

  arrivals(count: number): Promise<void> {
    return new Promise((resolve) => {
      this.#onArrival = () => {
        if (this.arrived.length >= count) resolve();
      };
      this.#onArrival();
    });
  }

  read(snapshot: SnapshotMeta): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      this.store.readChunk(snapshot, 0, snapshot.bytes, (read) => {
        if (read.ok) resolve(read.value);
        else reject(new Error(read.error.detail));
      });
    });
  }
}

export const nodeIdForPeer = (peerId: number): NodeId => `n${peerId}` as NodeId;
