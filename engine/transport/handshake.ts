import type { TLSSocket } from "node:tls";
import { err, ok, type Result } from "../lib/result.ts";
import type { PeerId } from "../model/ids.ts";
import type { PeerAddress } from "../platform/transport.ts";
import { identifyCaller, isWorkerCertificate, type Principal } from "../security/identity.ts";
import type { Hello } from "./frame-codec.ts";

/** This process's identity and its knowledge of its peers at the time of a handshake. */
export type Membership = {
  readonly clusterId: string;
  readonly self: PeerAddress;
  readonly peers: ReadonlyMap<PeerId, PeerAddress>;
  /** Lower IDs are never assigned again, so one that is missing from the table was removed. */
  readonly nextPeerId: PeerId;
};

export type HandshakeError = {
  readonly kind:
    | "not-a-node"
    | "wrong-cluster"
    | "wrong-peer"
    | "wrong-node"
    | "wrong-store"
    | "removed"
    | "stale-life"
    | "not-ready";
  readonly detail: string;
  readonly recoveryAgeMillis?: number;
};

/** The handshake between two node processes, shared by all kinds of stream. */
export type Handshake = {
  /** The peer's last known address, which may be newer than the one in the table. */
  addressOf(peer: PeerAddress): string;
  helloTo(to: Pick<PeerAddress, "peerId" | "storeId">): Hello;
  /** Whether to admit the sender, and its entry in the table. */
  admit(hello: Hello, principal: Principal): Result<PeerAddress, HandshakeError>;
};

/** The server identified by a connection's certificate; null for any other caller. */
export function identifyNode(socket: TLSSocket, clusterId: string): Principal | null {
  const certificate = socket.authorized ? socket.getPeerCertificate() : undefined;
  const principal = identifyCaller({ sslPeerCertificate: certificate }, clusterId);
  if (certificate?.raw !== undefined && isWorkerCertificate(certificate.raw)) return null;
  return principal.ok && principal.value.kind === "node" ? principal.value : null;
}

/**
 * Whether the sender of a hello may use the Raft protocol. Its certificate must identify a node,
 * and a known peer ID must match its node and store. An ID not yet in the table is admitted and
 * checked again when the table changes. The hello must also identify this receiver correctly.
 */
export function checkHello(
  hello: Hello,
  principal: Principal,
  membership: Membership,
): Result<PeerAddress, HandshakeError> {
  if (principal.kind !== "node") {
    return reject("not-a-node", "a user certificate cannot be used for Raft");
  }
  if (hello.clusterId !== membership.clusterId) {
    return reject("wrong-cluster", `this node belongs to cluster ${membership.clusterId}`);
  }
  const { self } = membership;
  if (hello.to !== self.peerId || hello.from === self.peerId) {
    return reject("wrong-peer", `this node is peer ${self.peerId}, not ${hello.to}`);
  }
  // Check this before revealing membership: this node may have been recovered without the sender.
  if (hello.toStoreId !== self.storeId) {
    return reject("wrong-store", `${self.nodeId} has a different data directory than expected`);
  }
  const { from: peerId, storeId, address } = hello;
  return checkAgainstTable({ peerId, nodeId: principal.nodeId, storeId, address }, membership);
}

/** The part of the check that is repeated when the table changes. */
export function checkAgainstTable(
  claim: PeerAddress,
  membership: Membership,
): Result<PeerAddress, HandshakeError> {
  const { peerId, nodeId, storeId } = claim;
  const known = membership.peers.get(peerId);
  if (known === undefined) {
    if (peerId < membership.nextPeerId) {
      return reject("removed", `peer ${peerId} was removed from the cluster`);
    }
    const taken = [...membership.peers.values()].some((peer) => peer.nodeId === nodeId);
    return taken ? reject("wrong-node", `${nodeId} is not peer ${peerId}`) : ok(claim);
  }
  if (known.nodeId !== nodeId) {
    return reject("wrong-node", `peer ${peerId} is ${known.nodeId}, not ${nodeId}`);
  }
  if (known.storeId !== storeId) {
    return reject("wrong-store", `${nodeId} has a different data directory than when it joined`);
  }
  return ok(known);
}

const reject = (kind: HandshakeError["kind"], detail: string): Result<never, HandshakeError> =>
  err({ kind, detail });
