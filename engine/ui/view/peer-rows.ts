import type { Node, PeerStatus } from "../../client/client.ts";
import { cleanLine } from "../../lib/clean-text.ts";
import { formatLatency } from "../../lib/format-duration.ts";
import { hostNameOf } from "../../model/node/node-labels.ts";
import { fit, fitRight, formatBytes, formatCount, type Tone } from "./format.ts";
import { type Line, span } from "./line.ts";
import type { Model } from "./model.ts";

/** A row of the node table: the node's Raft status and its worker status. */
export type PeerRow = {
  readonly id: string;
  readonly peer: PeerStatus | null;
  readonly node: Node | null;
  readonly isLeader: boolean;
  readonly isAttached: boolean;
};

export function peerRows(model: Model): readonly PeerRow[] {
  const peers = new Map((model.status?.peers ?? []).map((peer) => [peer.nodeId, peer]));
  const ids = [...new Set([...peers.keys(), ...model.nodes.keys()])].sort();
  const attached = "nodeId" in model.connection ? model.connection.nodeId : "";
  return ids.map((id) => ({
    id,
    peer: peers.get(id) ?? null,
    node: model.nodes.get(id) ?? null,
    isLeader: model.status?.leaderId === id,
    isAttached: attached === id,
  }));
}

/** Screen widths from which resources, and then also version and address, are shown. */
const [WIDE, WIDEST] = [120, 150];

const idWidth = (columns: number): number => (columns < WIDE ? 9 : 20);

export function peerHeader(columns: number): Line {
  const left = `   ${fit("NODE", idWidth(columns))}${fit("ROLE", 14)}${fit("STATUS", 11)}`;
  const numbers = `${fitRight("MATCH", 11)}${fitRight("LAG", 8)}${fitRight("SENT", 7)}${fitRight("RTT", 8)}`;
  const more = machineCells(columns, ["DISK", "CPU", "MEMORY", "VERSION", "ADDRESS"]);
  return [span(`${left}${numbers}${fitRight("JOBS", 8)}${more}`, "muted")];
}

function machineCells(columns: number, cells: readonly string[]): string {
  const [disk = "", cpu = "", memory = "", version = "", address = ""] = cells;
  if (columns < WIDE) return "";
  const numbers = `${fitRight(disk, 9)}${fitRight(cpu, 7)}${fitRight(memory, 10)}`;
  return columns < WIDEST ? numbers : `${numbers}  ${fit(version, 12)}${address}`;
}

function machineOf({ node, peer }: PeerRow): readonly string[] {
  const disk = diskOf(peer);
  if (node === null) return [disk, "-", "-", "-", peer?.address ?? "-"];
  const size = [String(node.cpuMillis / 1000), formatBytes(node.memoryBytes)];
  return [disk, ...size, cleanLine(node.version), cleanLine(node.rpcAddress)];
}

/** Median latency of Raft log writes. */
export function diskOf(peer: PeerStatus | null): string {
  const write = peer?.logWrite;
  return write && write.count > 0 ? formatLatency(write.p50Micros) : "-";
}

function nameOf({ id, node, isAttached }: PeerRow, columns: number): string {
  const [host = ""] = node === null || columns < WIDE ? [] : cleanLine(hostNameOf(node)).split(".");
  return [id, isAttached ? "◂you" : "", host === id ? "" : host].filter(Boolean).join(" ");
}

export function peerLine(row: PeerRow, columns: number): Line {
  const { glyph, word, tone } = roleOf(row);
  const { peer, node } = row;
  // A new leader does not know its followers' progress yet; 0 is not a valid log index.
  const known = peer?.known === true && peer.matchIndex > 0;
  const lag = known ? formatCount(peer.lag) : "-";
  const jobs = node === null ? "-" : `${node.running + node.assigned}/${node.slots}`;
  return [
    span(fit(nameOf(row, columns), idWidth(columns))),
    span(fit(`${glyph} ${word}`, 14), tone),
    span(fit(workOf(row), 11), workTone(node)),
    span(fitRight(known ? formatCount(peer.matchIndex) : "-", 11)),
    span(fitRight(lag, 8), known && peer.lag > LAG_WARN ? "warn" : "plain"),
    span(fitRight(known ? String(peer.inflight) : "-", 7)),
    span(fitRight(roundTripOf(peer), 8)),
    span(fitRight(jobs, 8)),
    span(machineCells(columns, machineOf(row)), "muted"),
  ];
}

/** Typical round-trip time of the leader's heartbeats. */
export function roundTripOf(peer: PeerStatus | null): string {
  const heartbeat = peer?.role === "down" ? undefined : peer?.heartbeat;
  return heartbeat && heartbeat.count > 0 ? formatLatency(heartbeat.p50Micros) : "-";
}

/** Follower lag, in entries, above which it is highlighted. */
const LAG_WARN = 1_000;

export function roleOf({ peer, isLeader, node }: PeerRow): {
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

export function workOf({ node, peer }: PeerRow): string {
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
