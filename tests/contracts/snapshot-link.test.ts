import { expect, test } from "bun:test";
import { NOBODY, type PeerId, type Term } from "../../engine/model/ids.ts";
import { bunClock } from "../../engine/node/bun-platform.ts";
import type { Timers } from "../../engine/platform/timers.ts";
import type { PeerAddress } from "../../engine/platform/transport.ts";
import { FakeSnapshotNetwork } from "../../engine/replica/testing/fake-snapshot-network.ts";
import {
  MemorySnapshots,
  snapshotMemory,
} from "../../engine/storage/snapshots/memory-snapshots.ts";
import { SNAPSHOT_PROTOCOL } from "../../engine/transport/frame-socket.ts";
import { GrpcServer } from "../../engine/transport/grpc/grpc-server.ts";
import { WINDOW_BYTES } from "../../engine/transport/snapshots/outgoing-snapshot.ts";
import {
  TlsSnapshotLink,
  type TlsSnapshotLinkOptions,
} from "../../engine/transport/snapshots/tls-snapshot-link.ts";
import { TlsTransport } from "../../engine/transport/tls-transport.ts";
import { LoopbackLab, realRandom, realTimers, silentLogger, value } from "./loopback-lab.ts";
import {
  type LinkNode,
  type LinkNodeOptions,
  nodeIdForPeer,
  type SnapshotLinkLab,
  snapshotLinkContract,
} from "./snapshot-link.ts";
import { metaOf } from "./snapshot-store.ts";

const CHUNK_BYTES = 1024;
const STALL_MILLIS = 100;
/** More event loop turns than a chunk and its response need. */
const ANSWER_TURNS = 50;

/** If this process was stalled, an awaited response is read before a timeout fires. */
const timers: Timers = {
  ...realTimers,
  after(millis, callback) {
    if (millis < STALL_MILLIS) return realTimers.after(millis, callback);
    let left = ANSWER_TURNS;
    const wait = (): void => {
      left -= 1;
      cancel = left > 0 ? realTimers.after(0, wait) : () => undefined;
      if (left === 0) callback();
    };
    let cancel = realTimers.after(millis, wait);
    return () => cancel();
  },
};

/** Links that reach each other through memory. */
class FakeLab implements SnapshotLinkLab {
  readonly chunkBytes = CHUNK_BYTES;
  readonly windowBytes = 0;
  /** Each node's identity, and its table of peers. */
  readonly #nodes = new Map<PeerId, { options: LinkNodeOptions; knows: readonly PeerAddress[] }>();
  readonly #network = new FakeSnapshotNetwork({
    chunkBytes: CHUNK_BYTES,
    delayMillis: () => 0,
    stallMillis: STALL_MILLIS,
    isReachable: (from, to) => this.#knows(from, to) && this.#knows(to, from),
  });

  async create(options: LinkNodeOptions): Promise<LinkNode> {
    const peerId = options.peerId as PeerId;
    const link = this.#network.open(peerId, timers, options.store);
    const known: { options: LinkNodeOptions; knows: readonly PeerAddress[] } = {
      options,
      knows: [],
    };
    this.#nodes.set(peerId, known);
    return {
      link,
      address: peerAddress(options, options.at?.address ?? "memory"),
      setPeers(peers) {
        known.knows = peers;
        link.setPeers(peers);
      },
      kill: async () => link.stop(),
    };
  }

  #knows(observer: PeerId, peer: PeerId): boolean {
    const peerOptions = this.#nodes.get(peer)?.options;
    const known = this.#nodes.get(observer)?.knows.find(({ peerId }) => peerId === peer);
    if (peerOptions === undefined || peerOptions.isUser === true) return false;
    return known?.storeId === peerAddress(peerOptions, "").storeId;
  }
}

/** Real links on loopback, each with a server and certificates of its own. */
class TlsLinkLab implements SnapshotLinkLab {
  readonly chunkBytes = CHUNK_BYTES;
  readonly windowBytes = WINDOW_BYTES;
  readonly #certificates = new LoopbackLab();
  /** The peer addresses known to the next node's Raft streams. Null means those in the table. */
  metAt: string | null = null;
  /** Overrides for the link of the next node. */
  changes: Partial<TlsSnapshotLinkOptions> = {};

  async create(options: LinkNodeOptions): Promise<LinkNode> {
    const nodeId = nodeIdForPeer(options.peerId);
    const certificates = this.#certificates;
    const { isUser = false, store } = options;
    const tls = await (isUser ? certificates.user("blue") : certificates.node("blue", nodeId));
    const server = new GrpcServer({ tls, timers: realTimers });
    const port = Number(options.at?.address.split(":")[1] ?? 0);
    const bound = value(await server.listen({ host: "127.0.0.1", port }));
    const address = peerAddress(options, `127.0.0.1:${bound}`);
    const ports = { tls, clock: bunClock(), timers: realTimers, logger: silentLogger };
    const handshake = new TlsTransport({
      clusterId: "blue",
      self: address,
      membersAt: [],
      random: realRandom,
      ...ports,
    });
    const { metAt, changes } = this;
    if (metAt !== null) handshake.addressOf = () => metAt;
    const link = new TlsSnapshotLink({
      clusterId: "blue",
      handshake,
      store,
      chunkBytes: CHUNK_BYTES,
      ...ports,
      ...changes,
    });
    server.serve(SNAPSHOT_PROTOCOL, (socket) => link.accept(socket));
    return {
      link,
      address,
      setPeers(peers) {
        handshake.setPeers(peers, NOBODY);
        link.setPeers(peers);
      },
      async kill() {
        link.stop();
        await server.stop(0);
      },
    };
  }
}

const peerAddress = (options: LinkNodeOptions, address: string): PeerAddress => ({
  peerId: options.peerId as PeerId,
  nodeId: nodeIdForPeer(options.peerId),
  storeId: options.storeId ?? `store-${options.peerId}`,
  address,
});

snapshotLinkContract("in memory", () => new FakeLab());
snapshotLinkContract("mTLS on loopback", () => new TlsLinkLab());

test("a snapshot is sent to the peer's connected address, not the table's", async () => {
  const lab = new TlsLinkLab();
  const there = await lab.create({ peerId: 2, store: emptyStore() });
  lab.metAt = there.address.address;

  expect(await ships(lab, there, { ...there.address, address: "127.0.0.1:1" })).toBe(true);
});

test("a snapshot is sent no faster than the rate limit", async () => {
  const lab = new TlsLinkLab();
  const there = await lab.create({ peerId: 2, store: emptyStore() });
  const waits: number[] = [];
  lab.changes = {
    bytesPerSecond: 100 * CHUNK_BYTES,
    // A frozen clock, so that a busy machine changes nothing.
    clock: { ...bunClock(), monotonicMillis: () => 0 },
    timers: {
      ...realTimers,
      after(millis, callback) {
        waits.push(millis);
        return realTimers.after(millis, callback);
      },
    },
  };

  expect(await ships(lab, there, there.address)).toBe(true);

  expect(waits.filter((millis) => millis < LIMITS_MILLIS_MIN)).toEqual([10, 20, 30, 40]);
});

/** Only the pauses between chunks are shorter than this. */
const LIMITS_MILLIS_MIN = 1_000;
const CHUNKS = 5;
const emptyStore = () => new MemorySnapshots(realTimers, snapshotMemory());

/** From a node that `lab` makes to `there`, which that node knows by `address`. */
async function ships(lab: TlsLinkLab, there: LinkNode, address: PeerAddress): Promise<boolean> {
  const bytes = new Uint8Array(CHUNKS * CHUNK_BYTES);
  const snapshot = metaOf("n1-9", bytes);
  const held = snapshotMemory([[snapshot.id, bytes]]);
  const here = await lab.create({ peerId: 1, store: new MemorySnapshots(realTimers, held) });
  here.setPeers([address]);
  there.setPeers([here.address]);
  there.link.start({ onArrived: () => {}, onDiskFailed: () => {} });
  const [from, to] = [here.address.peerId, there.address.peerId];
  const message = { kind: "snapshot", from, to, term: 3 as Term, session: 5, snapshot } as const;
  const isDelivered = await new Promise<boolean>((done) => here.link.send(message, done));
  await Promise.all([here.kill(), there.kill()]);
  return isDelivered;
}
