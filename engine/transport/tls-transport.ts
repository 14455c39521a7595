import { createSecureContext, type SecureContext, type TLSSocket } from "node:tls";
import { err, ok, type Result } from "../lib/result.ts";
import { NOBODY, type PeerId } from "../model/ids.ts";
import type { Ports } from "../platform/ports.ts";
import type { Random } from "../platform/random.ts";
import type { PeerAddress, Successor, Transport, TransportEvent } from "../platform/transport.ts";
import type { Message } from "../raft/types.ts";
import type { TlsIdentity } from "../security/certificates/certificate-files.ts";
import type { Principal } from "../security/identity.ts";
import { AcceptedStream, rejectStream } from "./accepted-stream.ts";
import { DivergedServers } from "./diverged-servers.ts";
import type { Hello } from "./frame-codec.ts";
import { encodeRejection } from "./frame-codec.ts";
import {
  checkAgainstTable,
  checkHello,
  type Handshake,
  type HandshakeError,
  identifyNode,
  type Membership,
} from "./handshake.ts";
import { type LinkWorld, PeerLink } from "./peer-link.ts";
import { secureOptions } from "./secure-options.ts";

/** Limit on admitted peers that are not in the table yet. */
const UNKNOWN_PEERS_MAX = 16;
/** Limit on remembered rejections (address and reason); beyond it all are logged again. */
const REJECTIONS_MAX = 64;

export type TlsTransportOptions = Ports & {
  readonly clusterId: string;
  /** The identity that this process presents to its peers. */
  readonly self: PeerAddress;
  /** Fallback addresses for peers that are not at their listed address; all may have moved. */
  readonly membersAt: readonly string[];
  /** When this node's recovery replaced the given store ID; undefined if none did. */
  readonly recoveredAt?: (formerStoreId: string) => number | undefined;
  /** Only for a member that this node has dialled, and whose certificate TLS has verified. */
  readonly onSuccessor?: (successor: Successor) => void;
  readonly tls: TlsIdentity;
};

/**
 * Raft over TLS (ADR-0012). Each node dials each peer, sends on the connection that it dialled and
 * receives on those that the others dialled.
 */
export class TlsTransport implements Transport, Handshake {
  readonly #options: TlsTransportOptions;
  readonly #life: number;
  readonly #world: LinkWorld & { secureContext: SecureContext };
  readonly #links = new Map<PeerId, PeerLink>();
  readonly #awaitingHello = new Set<AcceptedStream>();
  readonly #rejections = new Set<string>();
  #peers: ReadonlyMap<PeerId, PeerAddress> = new Map();
  #nextPeerId: PeerId = NOBODY;
  #onEvent: ((event: TransportEvent) => void) | null = null;

  constructor(options: TlsTransportOptions) {
    const { tls, clock, timers, random, logger, self, membersAt } = options;
    const secureContext = createSecureContext(secureOptions(tls));
    this.#options = options;
    this.#life = newLife(random);
    this.#world = {
      secureContext,
      clock,
      timers,
      random,
      logger,
      membersAt: membersAt.filter((address) => address !== self.address),
      diverged: new DivergedServers(clock),
      onSuccessor: (successor) => options.onSuccessor?.(successor),
      emit: (event) => this.#onEvent?.(event),
    };
  }

  /** Applies a new certificate or CA list to subsequent dials. */
  renew(): void {
    this.#world.secureContext = createSecureContext(secureOptions(this.#options.tls));
  }

  warnings(): readonly string[] {
    return this.#world.diverged.warnings();
  }

  /** The names of the peers to which no stream is open. */
  unreachable(): string[] {
    return [...this.#links.values()].filter((link) => !link.canSend).map(({ peer }) => peer.nodeId);
  }

  /** Whether every peer has had its chance to report a recovery. A dial takes at most 3 s. */
  hasTriedAll(): boolean {
    return [...this.#links.values()].every((link) => link.isTried);
  }

  start(onEvent: (event: TransportEvent) => void): void {
    this.#onEvent = onEvent;
    for (const peer of this.#peers.values()) this.#link(peer);
  }

  setPeers(peers: readonly PeerAddress[], nextPeerId: PeerId): void {
    const others = peers.filter((peer) => peer.peerId !== this.#options.self.peerId);
    const before = this.#peers;
    this.#peers = new Map(others.map((peer) => [peer.peerId, peer]));
    this.#nextPeerId = nextPeerId;
    for (const link of this.#links.values()) {
      if (!checkAgainstTable(link.peer, this.#membership()).ok) this.#unlink(link);
    }
    if (this.#onEvent === null) return;
    for (const peer of others) {
      const link = this.#link(peer);
      // Keep the link, because it remembers the peer's superseded processes.
      if (before.get(peer.peerId)?.address !== peer.address) link?.follow(peer.address);
    }
  }

  send(messages: readonly Message[]): void {
    for (const message of messages) this.#links.get(message.to)?.queue(message);
    for (const link of this.#links.values()) link.flush();
  }

  stop(): void {
    this.#onEvent = null;
    for (const link of this.#links.values()) link.close();
    this.#links.clear();
    for (const stream of this.#awaitingHello) stream.close();
    this.#awaitingHello.clear();
  }

  /** Takes a connection that negotiated `RAFT_PROTOCOL` from the node's server. */
  accept(socket: TLSSocket): void {
    const { timers, clusterId } = this.#options;
    const principal = identifyNode(socket, clusterId);
    if (principal === null) {
      const detail = "only a node of this cluster may open a Raft stream";
      rejectStream(socket, timers, encodeRejection({ kind: "not-a-node", detail }));
      return;
    }
    const from = `${socket.remoteAddress}:${socket.remotePort}`;
    let link: PeerLink | null = null;
    const stream: AcceptedStream = new AcceptedStream(socket, this.#options, {
      onHello: (hello) => {
        const admitted = this.#accept(hello, principal, stream);
        if (!admitted.ok) return admitted;
        link = admitted.value;
        this.#awaitingHello.delete(stream);
        return ok(this.helloTo({ peerId: hello.from, storeId: hello.storeId }));
      },
      onMessage: (message, clockAt) => {
        if (link?.isCurrent(stream)) this.#onEvent?.({ kind: "message", message, clockAt });
      },
      onRejected: (detail) => this.#noteRejected(from, detail),
      onEnd: () => {
        this.#awaitingHello.delete(stream);
        link?.onAcceptedEnd(stream);
      },
    });
    this.#awaitingHello.add(stream);
  }

  admit(hello: Hello, principal: Principal): Result<PeerAddress, HandshakeError> {
    const peer = checkHello(hello, principal, this.#membership());
    if (!peer.ok || this.#links.get(hello.from)?.isRetired(hello.life) !== true) return peer;
    return err({ kind: "stale-life", detail: "this process has been replaced by a newer one" });
  }

  addressOf({ peerId, address }: PeerAddress): string {
    return this.#links.get(peerId)?.address ?? address;
  }

  helloTo({ peerId: to, storeId: toStoreId }: Pick<PeerAddress, "peerId" | "storeId">): Hello {
    const { clusterId, self } = this.#options;
    const { peerId: from, storeId, address } = self;
    return { clusterId, from, to, storeId, toStoreId, life: this.#life, address };
  }

  #accept(
    hello: Hello,
    principal: Principal,
    stream: AcceptedStream,
  ): Result<PeerLink, HandshakeError> {
    if (principal.kind === "node" && hello.toStoreId !== this.#options.self.storeId) {
      this.#world.diverged.note({ nodeId: principal.nodeId, address: hello.address });
    }
    const peer = checkHello(hello, principal, this.#membership());
    if (!peer.ok) return err(this.#withRecovery(peer.error, hello));
    if (this.#onEvent === null) return err({ kind: "not-ready", detail: "this node is stopped" });
    const link = this.#link(peer.value);
    if (link === null) return err({ kind: "not-ready", detail: "too many unknown peers" });
    if (link.accept(stream, hello)) return ok(link);
    return err({ kind: "stale-life", detail: "this process has been replaced by a newer one" });
  }

  #withRecovery(error: HandshakeError, { toStoreId }: Hello): HandshakeError {
    const { recoveredAt, self, clock } = this.#options;
    // An interrupted recovery has recorded the store ID that this node still has.
    const atMillis = toStoreId === self.storeId ? undefined : recoveredAt?.(toStoreId);
    if (atMillis === undefined || atMillis > clock.now()) return error;
    return { ...error, recoveryAgeMillis: Math.round(clock.now() - atMillis) };
  }

  /** Gets or creates the link to a peer; null when there are too many unknown peers. */
  #link(peer: PeerAddress): PeerLink | null {
    const existing = this.#links.get(peer.peerId);
    if (existing !== undefined) return existing;
    const isKnown = this.#peers.has(peer.peerId);
    if (!isKnown && this.#links.size >= this.#peers.size + UNKNOWN_PEERS_MAX) return null;
    const link = new PeerLink(peer, this.helloTo(peer), this.#world);
    this.#links.set(peer.peerId, link);
    return link;
  }

  #unlink(link: PeerLink): void {
    const { peerId } = link.peer;
    this.#links.delete(peerId);
    // Deferred, so that no event is delivered inside a call from the owner.
    if (link.isOpen) {
      this.#options.timers.soon(() => this.#world.emit({ kind: "peer-closed", peer: peerId }));
    }
    link.close();
  }

  #membership(): Membership {
    const { clusterId, self } = this.#options;
    return { clusterId, self, peers: this.#peers, nextPeerId: this.#nextPeerId };
  }

  /** Logs once per address and reason, because members from before a recovery redial forever. */
  #noteRejected(from: string, detail: string): void {
    const rejection = `${from.slice(0, from.lastIndexOf(":"))} ${detail}`;
    if (this.#rejections.has(rejection)) return;
    if (this.#rejections.size >= REJECTIONS_MAX) this.#rejections.clear();
    this.#rejections.add(rejection);
    this.#options.logger.log("warn", "rejected on a Raft stream", { from, detail });
  }
}

/** 52 random bits and never 0. */
const newLife = (random: Random): number =>
  random.below(2 ** 32) * 2 ** 20 + random.below(2 ** 20) + 1;
