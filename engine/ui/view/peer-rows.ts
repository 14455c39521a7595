import type { ClusterStatus, Node, PeerStatus } from "../../client/client.ts";
import { formatLatency } from "../../lib/time/format-duration.ts";
import { type NodeStatus, statusOf } from "../../model/node/node-status.ts";
import { displayedRole, hasVote } from "../../model/node/peer-role.ts";
import type { Mark, Tone } from "./format.ts";
import type { Model } from "./model.ts";
import { byStatus, type Listed } from "./node-order.ts";
import { sharedMachinesText } from "./shared-machines.ts";
import type { ClusterEvents } from "./ui-state.ts";

/** A row of the node table: the node's Raft status and its worker status. */
export type PeerRow = Listed & {
  readonly peer: PeerStatus | null;
  readonly node: Node | null;
  readonly isLeader: boolean;
  /** It is the cluster's only server. */
  readonly isSingle: boolean;
};

/** Problems first, then servers, then workers. */
export function peerRows(model: Model): readonly PeerRow[] {
  const peers = new Map((model.status?.peers ?? []).map((peer) => [peer.nodeId, peer]));
  const ids = [...new Set([...peers.keys(), ...model.nodes.keys()])];
  const rows = ids.map((id): PeerRow => {
    const [peer = null, node = null] = [peers.get(id), model.nodes.get(id)];
    const ofNode = node === null ? "joining" : statusOf(node).status;
    return {
      id,
      peer,
      node,
      // The status is newer than the list of nodes, and covers a server that is still joining.
      status: peer?.role === "down" ? "down" : ofNode,
      isServer: peer !== null,
      isLeader: model.status?.leaderId === id,
      isSingle: peer !== null && isSingleServer(model.status),
    };
  });
  return rows.sort(byStatus);
}

/** Median latency of Raft log writes. */
export function diskText(peer: PeerStatus | null): string {
  const write = peer?.logWrite;
  return write && write.count > 0 ? formatLatency(write.p50Micros) : "-";
}

/** Typical round-trip time of the leader's heartbeats. */
export function roundTripText(peer: PeerStatus | null): string {
  const heartbeat = peer?.role === "down" ? undefined : peer?.heartbeat;
  return heartbeat && heartbeat.count > 0 ? formatLatency(heartbeat.p50Micros) : "-";
}

export function peerRole({
  peer,
  node,
  isLeader,
  isSingle,
  status,
}: PeerRow): Mark & { readonly word: string } {
  if (isSingle) return { glyph: "●", word: "server", tone: "plain" };
  if (isLeader) return { glyph: "▲", word: "leader", tone: "accent" };
  if (status === "down") return { glyph: "✗", word: peer ? "server" : "worker", tone: "error" };
  if (peer?.role === "unknown") return { glyph: "?", word: "unknown", tone: "muted" };
  if (peer?.role === "candidate") return { glyph: "○", word: "candidate", tone: "warn" };
  if (status === "offline") return { glyph: "○", word: "personal", tone: "muted" };
  if (peer === null)
    return { glyph: "●", word: node?.owner ? "personal" : "worker", tone: "plain" };
  return { glyph: "●", word: peer.role === "" ? "follower" : displayedRole(peer), tone: "plain" };
}

/** Whether the peer is known to be reachable. */
export const isUp = ({ role }: PeerStatus): boolean => role !== "down" && role !== "unknown";

/** Without a leader, the last status of another server may be out of date. */
export const statusText = ({ status, peer }: PeerRow): string =>
  peer?.role === "unknown" && status === "ready" ? "-" : status;

const TONES: Readonly<Record<NodeStatus, Tone>> = {
  down: "error",
  suspect: "error",
  "no driver": "error",
  "disk full": "error",
  failing: "error",
  joining: "warn",
  draining: "warn",
  drained: "warn",
  ready: "plain",
  "server only": "plain",
  offline: "muted",
  retired: "muted",
};

export const statusTone = ({ status }: Pick<PeerRow, "status">): Tone => TONES[status];

export type Quorum = {
  /** `2 of 3 servers up, can lose none` */
  readonly text: string;
  /** The next failure stops the cluster. That is no news about a single server. */
  readonly isAtRisk: boolean;
};

/** The details of Raft then mean nothing to a user, unless the server has failed to take the lead. */
export const isSingleServer = (status: ClusterStatus | null): boolean =>
  status?.peers.length === 1 && status.leaderId !== "";

export const hasPeers = (status: ClusterStatus | null): boolean => (status?.peers.length ?? 0) > 1;

/** Oldest first. A single server elects itself at each start, which is no news. */
export const notableEvents = (
  { status }: Pick<Model, "status">,
  events: ClusterEvents = status?.recent?.events ?? [],
) => events.filter(({ kind }) => kind !== "leader" || !isSingleServer(status));

export function quorumOf(
  { peers }: Pick<ClusterStatus, "peers">,
  nodes: Iterable<Node> = [],
): Quorum {
  const voters = peers.filter(hasVote);
  const noun = voters.length < peers.length ? "voter" : "server";
  if (voters.length === 1) return { text: `1 ${noun}`, isAtRisk: false };
  const up = voters.filter(isUp).length;
  const needed = Math.floor(voters.length / 2) + 1;
  const spare = up < needed ? `${needed} needed` : `can lose ${up - needed || "none"}`;
  const where = sharedMachinesText(voters, [...nodes]);
  return {
    text: `${up} of ${voters.length} ${noun}s up${where}, ${spare}`,
    isAtRisk: up <= needed,
  };
}
