import type { Node } from "../../../client/client.ts";
import { cleanLine } from "../../../lib/clean-text.ts";
import { fit, formatBytes, formatCount } from "../format.ts";
import type { Scene } from "../frame.ts";
import { jobWindow } from "../job-list.ts";
import { bold, EMPTY_LINE, type Line, plainLine, span } from "../line.ts";
import { wrapped } from "../logs/log-text.ts";
import { nodeNotes } from "../node-notes.ts";
import {
  diskText,
  type PeerRow,
  peerRole,
  peerRows,
  roundTripText,
  statusText,
  statusTone,
} from "../peer-rows.ts";
import { nodeResources, nodeUsageLines } from "../usage/usage-lines.ts";

/** The node screen: details, replication status, and the node's current and past jobs. */
export function nodeScreen(scene: Scene, rows: number): readonly Line[] {
  const { model, ui, size } = scene;
  const row = peerRows(model).find(({ id }) => id === ui.nodeId);
  if (row === undefined) {
    return [EMPTY_LINE, plainLine(`   ${ui.nodeId} is no longer in the cluster`, "warn")];
  }
  const top = [...facts(row, scene), plainLine("─".repeat(size.columns), "muted")];
  return [...top, ...jobWindow(scene, rows - top.length).lines];
}

function facts(row: PeerRow, { model, size, now }: Scene): readonly Line[] {
  const { glyph, word, tone } = peerRole(row);
  const { node, peer } = row;
  const head: Line = [
    bold(` ${row.id}  `),
    span(`${glyph} ${word}`, tone),
    span("   status "),
    span(statusText(row), statusTone(row)),
  ];
  const raft =
    peer?.known === true
      ? fact("log", `match ${formatCount(peer.matchIndex)}   lag ${formatCount(peer.lag)}`) +
        `   RTT ${roundTripText(peer)}   write ${diskText(peer)}`
      : fact("log", "unknown");
  const resources = node && nodeResources(node, model.polled.usage);
  const notes = node === null ? [] : nodeNotes([node], now);
  return [
    head,
    ...notes
      .flatMap((note) => wrapped(plainLine(note, "warn"), { width: size.columns - 2, rows: 4 }))
      .map((line) => [span(" "), ...line]),
    ...(resources === null ? [] : nodeUsageLines(resources)),
    ...(node === null ? [] : machine(node)),
    plainLine(raft, "muted"),
  ];
}

function machine(node: Node): readonly Line[] {
  // Labels that start with `nl.` are internal: they advertise what the node allows.
  const labels = Object.entries(node.labels)
    .filter(([key]) => !key.startsWith("nl."))
    .map(([key, value]) => (value === "" ? key : `${key}=${value}`));
  const roles = `${node.roles.join(", ")}   ${node.rpcAddress}   nl ${node.version}`;
  const jobs = `${node.running} running, ${node.assigned} starting, ${node.slots} slots`;
  const size = `cpu ${node.cpuMillis / 1000}   memory ${formatBytes(node.memoryBytes)}`;
  return [
    fact("roles", roles),
    fact("capacity", `${size}   ${node.drivers.join(", ") || "no driver"}`),
    fact("jobs", jobs),
    ...(labels.length === 0 ? [] : [fact("labels", labels.join(" "))]),
  ].map((text) => plainLine(cleanLine(text), "muted"));
}

const fact = (name: string, text: string): string => ` ${fit(name, 10)}${text}`;
