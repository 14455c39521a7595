import type { Node, PeerStatus } from "../../client/client.ts";
import { formatLatency } from "../../lib/format-duration.ts";
import type { Tone } from "./format.ts";
import type { Model } from "./model.ts";
import { byCondition, type Listed, nodeCondition } from "./node-order.ts";

/** A row of the node table: the node's Raft status and its worker status. */
export type PeerRow = Listed & {
  readonly peer: PeerStatus | null;
  readonly node: Node | null;
  readonly isLeader: boolean;
  readonly isAttached: boolean;
};

/** Problems first, then servers, then workers. */
export function peerRows(model: Model): readonly PeerRow[] {
  const peers = new Map((model.status?.peers ?? []).map((peer) => [peer.nodeId, peer]));
  const ids = [...new Set([...peers.keys(), ...model.nodes.keys()])];
  const attached = "nodeId" in model.connection ? model.connection.nodeId : "";
  const rows = ids.map((id): PeerRow => {
    const [peer = null, node = null] = [peers.get(id), model.nodes.get(id)];
    const ofNode = node === null ? "ready" : nodeCondition(node);
    return {
      id,
      peer,
      node,
      condition: peer?.role === "down" ? "down" : ofNode,
      isServer: peer !== null,
      isLeader: model.status?.leaderId === id,
      isAttached: attached === id,
    };
  });
  return rows.sort(byCondition);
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

export function peerRole({ peer, isLeader, node }: PeerRow): {
  readonly glyph: string;
  readonly word: string;
  readonly tone: Tone;
} {
  if (isLeader) return { glyph: "▲", word: "leader", tone: "accent" };
  if (peer?.role === "down" || (peer === null && node?.liveness === "lost")) {
    return { glyph: "✗", word: "down", tone: "error" };
  }
  if (peer?.role === "unknown") return { glyph: "?", word: "unknown", tone: "muted" };
  if (peer?.role === "candidate") return { glyph: "○", word: "candidate", tone: "warn" };
  if (peer === null) return { glyph: "●", word: "worker", tone: "plain" };
  return { glyph: "●", word: peer.role === "" ? "follower" : peer.role, tone: "plain" };
}

/** Whether the peer is known to be reachable. */
export const isUp = ({ role }: PeerStatus): boolean => role !== "down" && role !== "unknown";

export function workloadText({ node, peer }: PeerRow): string {
  if (node === null) return "-";
  if (node.liveness !== "alive") return node.liveness;
  if (node.eligibility !== "" && node.eligibility !== "ready") return node.eligibility;
  if (node.lowDisk) return "disk full";
  return peer === null || isUp(peer) ? "ready" : "-";
}

export function workTone(node: Node | null): Tone {
  if (node?.liveness === "lost") return "error";
  const isReady = node?.liveness === "alive" && node.eligibility === "ready" && !node.lowDisk;
  return node === null || isReady ? "plain" : "warn";
}
