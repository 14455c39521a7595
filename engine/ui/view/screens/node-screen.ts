import type { Node } from "../../../client/client.ts";
import { cleanLine } from "../../../lib/text/clean-text.ts";
import { ownerName } from "../../../model/node/personal-node.ts";
import { fit, formatBytes, formatCount } from "../format.ts";
import type { Scene } from "../frame.ts";
import { sparkCell } from "../history/sparkline.ts";
import { jobWindow, searchRule } from "../job-list.ts";
import { bold, EMPTY_LINE, type Line, lineText, plainLine, span } from "../line.ts";
import { wrapped } from "../logs/log-text.ts";
import { nodeNotes } from "../node-notes.ts";
import {
  diskText,
  isSingleServer,
  type PeerRow,
  peerRole,
  peerRows,
  roundTripText,
  statusText,
  statusTone,
} from "../peer-rows.ts";
import { nodeResources, nodeUsageLines } from "../usage/usage-lines.ts";

/** The rule, the header and one job. */
const LIST_ROWS_MIN = 3;
const LABEL_ROWS_MAX = 3;
const NAME_CELLS = 10;

/** The node screen: details, replication status, and the node's current and past jobs. */
export function nodeScreen(scene: Scene, rows: number): readonly Line[] {
  const { model, ui } = scene;
  const row = peerRows(model).find(({ id }) => id === ui.nodeId);
  if (row === undefined) {
    return [EMPTY_LINE, plainLine(`   ${ui.nodeId} is no longer in the cluster`, "warn")];
  }
  const top = [...facts(row, scene).slice(0, rows - LIST_ROWS_MIN), searchRule(scene)];
  return [...top, ...jobWindow(scene, rows - top.length).lines];
}

function facts(row: PeerRow, scene: Scene): readonly Line[] {
  const { model, size, now } = scene;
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
      ? fact("raft", `match ${formatCount(peer.matchIndex)}   lag ${formatCount(peer.lag)}`) +
        `   RTT ${roundTripText(peer)}   write ${diskText(peer)}`
      : fact("raft", "unknown");
  const resources = node && nodeResources(node, model.polled.usage);
  const notes = node === null ? [] : nodeNotes([node], now);
  return [
    head,
    ...notes
      .flatMap((note) => wrapped(plainLine(note, "warn"), { width: size.columns - 2, rows: 4 }))
      .map((line) => [span(" "), ...line]),
    ...(resources === null ? [] : nodeUsageLines(resources)),
    ...(node === null
      ? []
      : [diskLine(node, scene), loadLine(node, scene), ...machine(node, size.columns)]),
    ...(isSingleServer(model.status) ? [] : [plainLine(raft, "muted")]),
  ];
}

function diskLine({ id, lowDisk }: Node, { model }: Scene): Line {
  const free = model.polled.usage?.nodes.get(id)?.diskFreeBytes;
  const text = free === undefined ? "unknown" : `${formatBytes(free)} free`;
  return [span(fact("disk", ""), "muted"), span(text, lowDisk ? "warn" : "plain")];
}

/** Each cell is the average number of running jobs. A full one means that every slot was busy. */
function loadLine({ slots }: Node, { ui: { nodeLoad, nodeId } }: Scene): Line {
  const name = span(fact("last hour", ""), "muted");
  if (nodeLoad?.nodeId !== nodeId) return [name, span("unknown")];
  const peak = Math.max(0, ...nodeLoad.running);
  if (peak === 0) return [name, span("no jobs")];
  const cells = nodeLoad.running.map((load) =>
    load === 0 ? span("·", "muted") : span(sparkCell(load, Math.max(slots, peak)), "live"),
  );
  return [name, ...cells, span(` peak ${Math.ceil(peak * 10) / 10} of ${slots} slots busy`)];
}

function machine(node: Node, columns: number): readonly Line[] {
  // Labels that start with `nl.` are internal: they advertise what the node allows.
  const labels = Object.entries(node.labels)
    .filter(([key]) => !key.startsWith("nl."))
    .map(([key, value]) => (value === "" ? key : `${key}=${value}`));
  const labelRows = wrapped(plainLine(labels.join(" ")), {
    width: columns - NAME_CELLS - 2,
    rows: LABEL_ROWS_MAX,
  });
  const roles = `${node.roles.join(", ")}   ${node.rpcAddress}   nl ${node.version}`;
  const jobs = `${node.running} running, ${node.assigned} starting, ${node.slots} slots`;
  const size = `cpu ${node.cpuMillis / 1000}   memory ${formatBytes(node.memoryBytes)}`;
  return [
    fact("roles", roles),
    ...(node.owner ? [fact("owner", ownerName(node))] : []),
    fact("capacity", `${size}   ${node.drivers.join(", ") || "no driver"}`),
    fact("jobs", jobs),
    ...(labels.length === 0
      ? []
      : labelRows.map((row, at) => fact(at === 0 ? "labels" : "", lineText(row)))),
  ].map((text) => plainLine(cleanLine(text), "muted"));
}

const fact = (name: string, text: string): string => ` ${fit(name, NAME_CELLS)}${text}`;
