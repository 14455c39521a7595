import { connect, type TLSSocket } from "node:tls";
import {
  LoopbackLab,
  realRandom,
  realTimers,
  value,
} from "../../../tests/contracts/loopback-lab.ts";
import type { LabNode } from "../../../tests/contracts/transport.ts";
import {
  type Index,
  NOBODY,
  type NodeId,
  type PeerId,
  type Term,
  type UnixMillis,
} from "../../model/ids.ts";
import { bunClock } from "../../node/bun-platform.ts";
import type { Clock } from "../../platform/clock.ts";
import type { Logger } from "../../platform/logger.ts";
import type { Timers } from "../../platform/timers.ts";
import type { PeerAddress, TransportEvent } from "../../platform/transport.ts";
import type { Message } from "../../raft/types.ts";
import type { TlsIdentity } from "../../security/certificates/certificate-files.ts";
import { decodeFrame, encodeBatch, type Hello } from "../frame-codec.ts";
import { FrameSocket, type NodeProtocol, RAFT_PROTOCOL } from "../frame-socket.ts";
import { GrpcServer } from "../grpc/grpc-server.ts";
import { TlsTransport } from "../tls-transport.ts";

export const lab = new LoopbackLab();
export const n2 = "n2" as NodeId;
export const n3 = "n3" as NodeId;
export const peer2: PeerAddress = {
  peerId: 2 as PeerId,
  nodeId: n2,
  storeId: "store-2",
  // No peer runs here; the tests act as the peer.
  address: "127.0.0.1:1",
};
export const peer1: PeerAddress = {
  peerId: 1 as PeerId,
  nodeId: "n1" as NodeId,
  storeId: "store-1",
  address: peer2.address,
};
export const hello: Hello = {
  clusterId: "blue",
  from: 2 as PeerId,
  to: 1 as PeerId,
  storeId: "store-2",
  toStoreId: "store-1",
  life: 11,
  address: peer2.address,
};

let cleanups: (() => unknown)[] = [];

/** For `afterEach`. */
export async function cleanUp(): Promise<void> {
  for (const cleanup of cleanups) await cleanup();
  cleanups = [];
}

export const atEnd = (cleanup: () => unknown): unknown => cleanups.push(cleanup);

export type Started = {
  readonly peerId: number;
  readonly membersAt: readonly string[];
  readonly timers?: Timers;
  readonly clock?: Clock;
};

/** With this clock, every poll is due after exactly its period. */
export const STOPPED_CLOCK: Clock = { now: () => 0 as UnixMillis, monotonicMillis: () => 0 };

/** A transport with a server of its own, what it reports and what it warns of. */
export async function startNode(
  peers: readonly PeerAddress[] = [peer2],
  { peerId, membersAt, timers = realTimers, clock = bunClock() }: Started = {
    peerId: 1,
    membersAt: [],
  },
) {
  const nodeId = `n${peerId}` as NodeId;
  const tls = await lab.node("blue", nodeId);
  const server = new GrpcServer({ tls, timers: realTimers });
  const port = value(await server.listen({ host: "127.0.0.1", port: 0 }));
  const address = `127.0.0.1:${port}`;
  const self = { peerId: peerId as PeerId, nodeId, storeId: `store-${peerId}`, address };
  const warnings: Parameters<Logger["log"]>[2][] = [];
  const logger: Logger = { log: (_level, _message, fields) => warnings.push(fields) };
  const ports = { clock, timers, random: realRandom, logger, membersAt };
  const transport = new TlsTransport({ clusterId: "blue", self, tls, ...ports });
  server.serve(RAFT_PROTOCOL, (socket) => transport.accept(socket));
  const events: TransportEvent[] = [];
  /** Nothing listens at the peer's address, which is irrelevant to most of these tests. */
  const rejections: TransportEvent[] = [];
  const messages: Message[] = [];
  let waiting: (() => void) | null = null;
  transport.setPeers(peers, NOBODY);
  transport.start((event) => {
    (event.kind === "peer-down" ? rejections : events).push(event);
    if (event.kind === "message") messages.push(event.message);
    waiting?.();
  });
  const node: LabNode = { transport, address: self, kill: () => server.stop(0) };
  cleanups.push(() => transport.stop(), node.kill);
  const until = (isMet: () => boolean) =>
    new Promise<void>((resolve) => {
      waiting = () => {
        if (isMet()) resolve();
      };
      waiting();
    });
  return { node, transport, events, rejections, warnings, messages, until };
}

/** Listens as node n2, collects frames, and returns its address. */
export async function speakFor2(
  onFrame: (socket: TLSSocket, frames: FrameSocket, bytes: Uint8Array) => void,
  protocol: NodeProtocol = RAFT_PROTOCOL,
): Promise<string> {
  const server = new GrpcServer({ tls: await lab.node("blue", n2), timers: realTimers });
  server.serve(protocol, (socket) => {
    const ignore = () => {};
    const frames: FrameSocket = new FrameSocket(socket, {
      onTooLong: ignore,
      onDrain: ignore,
      onEnd: ignore,
      onFrame: (bytes) => onFrame(socket, frames, bytes),
    });
  });
  const port = value(await server.listen({ host: "127.0.0.1", port: 0 }));
  cleanups.push(() => server.stop(0));
  return `127.0.0.1:${port}`;
}

/** Node n2's reply to any hello. */
export const answerTo = ({ from, to, storeId, toStoreId, ...rest }: Hello): Hello => ({
  ...rest,
  from: to,
  to: from,
  storeId: toStoreId,
  toStoreId: storeId,
});

export type RawStream = {
  readonly write: (frame: Uint8Array) => void;
  readonly close: () => void;
  /** The peer's first frame. */
  readonly answered: Promise<void>;
  readonly ponged: Promise<void>;
  /** Why the peer rejected the stream; "closed" if it gave no reason. */
  readonly ended: Promise<string>;
};

/** Dials a node as an arbitrary client and sends the given frames. */
export function open(node: LabNode, tls: TlsIdentity): RawStream {
  const [host, port] = node.address.address.split(":");
  const socket = connect({
    host,
    port: Number(port),
    ca: tls.caPem,
    servername: "node-n1",
    ...(tls.keyPem === "" ? {} : { key: tls.keyPem, cert: tls.certificatePem }),
    ALPNProtocols: [RAFT_PROTOCOL],
  });
  const answered = Promise.withResolvers<void>();
  const ponged = Promise.withResolvers<void>();
  const ended = Promise.withResolvers<string>();
  const frames = new FrameSocket(socket, {
    onFrame(bytes) {
      answered.resolve();
      if (bytes.length === 0) return ponged.resolve();
      const frame = value(decodeFrame(bytes));
      if (frame.kind === "rejection") ended.resolve(frame.rejection.kind);
    },
    onTooLong: () => {},
    onDrain: () => {},
    onEnd: () => ended.resolve("closed"),
  });
  cleanups.push(() => frames.close());
  return {
    answered: answered.promise,
    ponged: ponged.promise,
    ended: ended.promise,
    write: (frame) => frames.write(frame),
    close: () => frames.close(),
  };
}

export const turn = () => new Promise<void>((done) => realTimers.soon(done));

/** Timers of the given lengths wait for `ring`; the others are real. */
export class HandTimers implements Timers {
  /** The number of manual timers that were set, including cancelled ones. */
  count = 0;
  readonly soon = realTimers.soon;
  readonly #byHand: readonly number[];
  readonly #waiting = new Map<number, () => void>();

  constructor(...byHand: readonly number[]) {
    this.#byHand = byHand;
  }

  after(millis: number, run: () => void): () => void {
    if (!this.#byHand.includes(millis)) return realTimers.after(millis, run);
    this.count += 1;
    this.#waiting.set(millis, run);
    return () => {
      if (this.#waiting.get(millis) === run) this.#waiting.delete(millis);
    };
  }

  /** As soon as there is one. */
  async ring(millis: number): Promise<void> {
    while (!this.#waiting.has(millis)) await turn();
    const run = this.#waiting.get(millis);
    this.#waiting.delete(millis);
    run?.();
  }
}

export const heartbeat = (readSeq: number): Message => ({
  from: 2 as PeerId,
  to: 1 as PeerId,
  term: 7 as Term,
  kind: "heartbeat",
  session: 1,
  commit: 3 as Index,
  readSeq,
});

export const batch = (...messages: readonly Message[]): Uint8Array =>
  encodeBatch(messages, 7 as UnixMillis);

export const large = (prevIndex: number): Message => ({
  from: 1 as PeerId,
  to: 2 as PeerId,
  term: 7 as Term,
  kind: "append",
  session: 1,
  prevIndex: prevIndex as Index,
  prevTerm: 7 as Term,
  entries: [
    {
      index: (prevIndex + 1) as Index,
      term: 7 as Term,
      kind: "normal",
      data: new Uint8Array(500 * 1024),
    },
  ],
  commit: 3 as Index,
});

export const readSeqOf = (message: Message): number =>
  message.kind === "heartbeat" ? message.readSeq : -1;

export const kinds = (events: readonly TransportEvent[]): readonly string[] =>
  events.map((event) => event.kind);
