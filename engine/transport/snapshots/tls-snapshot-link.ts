import { createSecureContext, type SecureContext, type TLSSocket } from "node:tls";
import { err, ok, type Result } from "../../lib/result.ts";
import type { PeerId } from "../../model/ids.ts";
import type { Ports } from "../../platform/ports.ts";
import type {
  SnapshotLink,
  SnapshotLinkEvents,
  SnapshotMessage,
} from "../../platform/snapshot-link.ts";
import type { SnapshotStore } from "../../platform/snapshot-store.ts";
import type { PeerAddress } from "../../platform/transport.ts";
import type { TlsIdentity } from "../../security/certificates/certificate-files.ts";
import type { Principal } from "../../security/identity.ts";
import { rejectStream } from "../accepted-stream.ts";
import type { Hello } from "../frame-codec.ts";
import { type Handshake, type HandshakeError, identifyNode } from "../handshake.ts";
import { Pace } from "../pace.ts";
import { secureOptions } from "../secure-options.ts";
import { IncomingSnapshot } from "./incoming-snapshot.ts";
import { OutgoingSnapshot } from "./outgoing-snapshot.ts";
import { CHUNK_BYTES_MAX, encodeAck } from "./snapshot-frames.ts";

/** Sending costs about 3 ms of CPU per MiB, so this rate uses a tenth of the leader's thread. */
const BYTES_PER_SECOND = 32 * 1024 * 1024;
/** Limit on concurrent incoming transfers. Each peer has one, and needs a node certificate. */
const INCOMING_MAX = 32;

export type TlsSnapshotLinkOptions = Omit<Ports, "random"> & {
  readonly clusterId: string;
  /** The transport's handshake. Every peer admitted for Raft may send a snapshot. */
  readonly handshake: Handshake;
  readonly tls: TlsIdentity;
  readonly store: SnapshotStore;
  /** The total send rate across all peers. */
  readonly bytesPerSecond?: number;
  readonly chunkBytes?: number;
};

type Sending = { readonly transfer: OutgoingSnapshot; readonly done: (delivered: boolean) => void };
type Receiving = {
  readonly transfer: IncomingSnapshot;
  readonly hello: Hello;
  readonly principal: Principal;
};

/** Snapshots over TLS. Each transfer has its own connection, separate from the Raft stream. */
export class TlsSnapshotLink implements SnapshotLink {
  readonly #options: TlsSnapshotLinkOptions;
  #secureContext: SecureContext;
  readonly #pace: Pace;
  readonly #sending = new Map<PeerId, Sending>();
  readonly #receiving = new Map<PeerId, Receiving>();
  readonly #awaitingHello = new Set<IncomingSnapshot>();
  #peers: ReadonlyMap<PeerId, PeerAddress> = new Map();
  /** Null: not running. */
  #events: SnapshotLinkEvents | null = null;
  #isStopped = false;

  constructor(options: TlsSnapshotLinkOptions) {
    this.#options = options;
    this.#secureContext = createSecureContext(secureOptions(options.tls));
    this.#pace = new Pace(options.bytesPerSecond ?? BYTES_PER_SECOND);
  }

  /** Replaces the certificates, as in the transport. */
  renew(): void {
    this.#secureContext = createSecureContext(secureOptions(this.#options.tls));
  }

  start(events: SnapshotLinkEvents): void {
    this.#events = events;
  }

  send(message: SnapshotMessage, done: (delivered: boolean) => void): void {
    const { to } = message;
    this.#abandon(to);
    const peer = this.#peers.get(to);
    if (peer === undefined || this.#isStopped) {
      this.#soon(() => done(false));
      return;
    }
    const { handshake, timers, clock, store } = this.#options;
    const transfer = new OutgoingSnapshot({
      message,
      timers,
      clock,
      store,
      peer: { ...peer, address: handshake.addressOf(peer) },
      secureContext: this.#secureContext,
      hello: handshake.helloTo(peer),
      chunkBytes: this.#options.chunkBytes ?? CHUNK_BYTES_MAX,
      pace: this.#pace,
      onEnd: (failure) => {
        this.#sending.delete(to);
        if (failure !== null) this.#note("a snapshot was not delivered", peer.nodeId, failure);
        this.#soon(() => done(failure === null));
      },
    });
    this.#sending.set(to, { transfer, done });
  }

  setPeers(peers: readonly PeerAddress[]): void {
    this.#peers = new Map(peers.map((peer) => [peer.peerId, peer]));
    for (const peerId of this.#sending.keys()) {
      if (!this.#peers.has(peerId)) this.#abandon(peerId);
    }
    for (const { transfer, hello, principal } of this.#receiving.values()) {
      const admitted = this.#options.handshake.admit(hello, principal);
      if (!admitted.ok) transfer.close(`${admitted.error.kind}: ${admitted.error.detail}`);
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#events = null;
    for (const { transfer } of this.#sending.values()) transfer.close();
    this.#sending.clear();
    const incoming = [...this.#receiving.values()].map(({ transfer }) => transfer);
    for (const transfer of [...incoming, ...this.#awaitingHello])
      transfer.close("this node is stopping");
  }

  /** Takes a connection that negotiated `SNAPSHOT_PROTOCOL` from the node's server. */
  accept(socket: TLSSocket): void {
    const { clusterId, timers } = this.#options;
    const principal = identifyNode(socket, clusterId);
    if (principal === null) {
      const rejection = "only a node of this cluster may send a snapshot";
      rejectStream(socket, timers, encodeAck({ refusal: rejection }));
      return;
    }
    const caller = `${socket.remoteAddress}:${socket.remotePort}`;
    let from: PeerId | null = null;
    const transfer: IncomingSnapshot = new IncomingSnapshot({
      socket,
      store: this.#options.store,
      timers,
      owner: {
        onStart: (hello) => {
          from = hello.from;
          return this.#admit({ transfer, hello, principal });
        },
        onArrived: (message) => this.#events?.onArrived(message),
        onDiskFailed: (error) => this.#events?.onDiskFailed(error),
        onRejected: (detail) => this.#note("rejected a snapshot", caller, detail),
        onEnd: () => {
          this.#awaitingHello.delete(transfer);
          if (from !== null && this.#receiving.get(from)?.transfer === transfer) {
            this.#receiving.delete(from);
          }
        },
      },
    });
    this.#awaitingHello.add(transfer);
  }

  #admit(receiving: Receiving): Result<Hello, HandshakeError> {
    const { transfer, hello, principal } = receiving;
    if (this.#events === null) return err({ kind: "not-ready", detail: "not running" });
    const peer = this.#options.handshake.admit(hello, principal);
    if (!peer.ok) return peer;
    const previous = this.#receiving.get(hello.from);
    if (previous === undefined && this.#receiving.size >= INCOMING_MAX) {
      return err({ kind: "not-ready", detail: "too many incoming snapshots" });
    }
    previous?.transfer.close("a newer transfer has replaced it");
    this.#awaitingHello.delete(transfer);
    this.#receiving.set(hello.from, receiving);
    const { from: peerId, storeId } = hello;
    return ok(this.#options.handshake.helloTo({ peerId, storeId }));
  }

  #abandon(to: PeerId): void {
    const sending = this.#sending.get(to);
    if (sending === undefined) return;
    this.#sending.delete(to);
    sending.transfer.close();
    this.#soon(() => sending.done(false));
  }

  #soon(notify: () => void): void {
    this.#options.timers.soon(() => {
      if (!this.#isStopped) notify();
    });
  }

  #note(what: string, peer: string, detail: string): void {
    this.#options.logger.log("warn", what, { peer, detail });
  }
}
