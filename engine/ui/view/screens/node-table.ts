import { cleanLine } from "../../../lib/text/clean-text.ts";
import { HOST_LABEL } from "../../../model/jobs/constraints.ts";
import { fit, fitEnd, fitRight, formatBytes, formatCount } from "../format.ts";
import type { Scene } from "../frame.ts";
import { windowAround } from "../job-list.ts";
import { clickable, inverted, type Line, plainLine, span } from "../line.ts";
import { NO_MATCH } from "../lists/row-filters.ts";
import { statusCounts } from "../node-order.ts";
import {
  diskText,
  isSingleServer,
  type PeerRow,
  peerRole,
  roundTripText,
  statusText,
  statusTone,
} from "../peer-rows.ts";
import { listedNodes, selectedNode } from "../selection.ts";
import { type Amounts, usageBar } from "../usage/usage-bar.ts";
import { formatCores, nodeResources } from "../usage/usage-lines.ts";

/** A right-aligned column after the bars, shown from a screen width of `from`. */
type Column = {
  readonly title: string;
  readonly cells: number;
  readonly from: number;
  readonly isOfPeers?: true;
  readonly text: (row: PeerRow) => string;
};

type Resource = {
  readonly key: "cpu" | "memory";
  readonly numberCells: number;
  readonly format: (amount: number) => string;
};

type Layout = {
  readonly idCells: number;
  readonly barCells: number;
  /** Whether amounts follow each bar, instead of a percentage. */
  readonly hasAmounts: boolean;
  readonly columns: readonly Column[];
};

const RESOURCES: readonly Resource[] = [
  { key: "cpu", numberCells: 6, format: formatCores },
  { key: "memory", numberCells: 9, format: formatBytes },
];

const COLUMNS: readonly Column[] = [
  {
    title: "JOBS",
    cells: 6,
    from: 72,
    text: ({ node }) => (node === null ? "-" : `${node.running + node.assigned}/${node.slots}`),
  },
  { title: "LAG", cells: 8, from: 80, isOfPeers: true, text: (row) => progress(row, "lag") },
  { title: "RTT", cells: 8, from: 100, isOfPeers: true, text: ({ peer }) => roundTripText(peer) },
  {
    title: "MATCH",
    cells: 11,
    from: 165,
    isOfPeers: true,
    text: (row) => progress(row, "matchIndex"),
  },
  { title: "SENT", cells: 6, from: 165, isOfPeers: true, text: (row) => progress(row, "inflight") },
  { title: "WRITE", cells: 8, from: 165, text: ({ peer }) => diskText(peer) },
  { title: "VERSION", cells: 10, from: 180, text: ({ node }) => cleanLine(node?.version ?? "-") },
  {
    title: "ADDRESS",
    cells: 22,
    from: 200,
    text: ({ node, peer }) => cleanLine(node?.rpcAddress ?? peer?.address ?? "-"),
  },
];

const [CURSOR, ROLE, STATUS, PERCENT, MARGIN] = [3, 12, 11, 5, 1];
const [ID_CELLS_NARROW, ID_CELLS_WIDE, HOST_FROM] = [9, 20, 120];
const AMOUNTS_FROM = 145;
const BAR_CELLS_MAX = 30;
/** Follower lag, in entries, above which it is highlighted. */
const LAG_WARN = 1_000;

/** A header and at most `rows` nodes, with their used and reserved CPU and memory. */
export function nodeTable({ model, ui, size }: Scene, rows: number): readonly Line[] {
  const peers = listedNodes(ui, model);
  const longestId = Math.max(0, ...peers.map(({ id }) => id.length));
  const layout = tableLayout(size.columns, longestId, isSingleServer(model.status));
  const chosen = selectedNode(ui, model);
  const at = peers.findIndex(({ id }) => id === chosen);
  const { from, to } = windowAround(at, { length: peers.length, maxRows: rows });
  const lines = peers.slice(from, to).map((row): Line => {
    const isChosen = ui.view === "cluster" && row.id === chosen;
    const name = [span(isChosen ? " > " : "   "), ...nameCells(row, layout)];
    const resources = row.node && nodeResources(row.node, model.polled.usage);
    const tone = row.peer?.known === true && row.peer.lag > LAG_WARN ? "warn" : "plain";
    const line = [
      ...name,
      ...RESOURCES.flatMap((one) => resourceCells(one, resources?.[one.key], layout)),
      ...layout.columns.map(({ text, cells }) => span(fitRight(text(row), cells), tone)),
    ];
    return clickable(isChosen ? inverted(line) : line, { id: row.id, list: "cluster" });
  });
  const counts = statusCounts(peers.map(({ status }) => status));
  const range = `   ${from + 1}–${to} of ${formatCount(peers.length)} nodes: ${counts}`;
  const more = lines.length === peers.length ? [] : [plainLine(range, "muted")];
  const none = peers.length === 0 && model.nodes.size > 0 ? [NO_MATCH] : [];
  return [header(layout), ...lines, ...more, ...none];
}

/** Long node names take the space of the last columns. */
function tableLayout(width: number, longestId: number, isSingle: boolean): Layout {
  const usual = width < HOST_FROM ? ID_CELLS_NARROW : ID_CELLS_WIDE;
  const idCells = Math.max(usual, Math.min(longestId + 1, Math.floor(width / 4)));
  const left = width - (idCells - usual);
  const hasAmounts = left >= AMOUNTS_FROM;
  const columns = COLUMNS.filter(({ from, isOfPeers }) => left >= from && !(isOfPeers && isSingle));
  const fixed = [
    CURSOR + idCells + ROLE + STATUS + MARGIN,
    ...RESOURCES.map(({ numberCells }) => (hasAmounts ? 3 * numberCells + 2 : PERCENT) + 1),
    ...columns.map(({ cells }) => cells),
  ].reduce((sum, cells) => sum + cells);
  const barCells = Math.min(BAR_CELLS_MAX, Math.floor((width - fixed) / RESOURCES.length));
  return { idCells, barCells, hasAmounts, columns };
}

function header({ idCells, barCells, hasAmounts, columns }: Layout): Line {
  const resources = RESOURCES.map(({ key, numberCells }) => {
    const numbers = hasAmounts
      ? amountCells(["USED", "RSVD", "TOTAL"], numberCells)
      : fitRight("USED", PERCENT);
    return ` ${fit(key.toUpperCase(), barCells)}${numbers}`;
  });
  const names = `   ${fit("NODE", idCells)}${fit("ROLE", ROLE)}${fit("STATUS", STATUS)}`;
  const rest = columns.map(({ title, cells }) => fitRight(title, cells));
  return plainLine([names, ...resources, ...rest].join(""), "muted");
}

function nameCells(row: PeerRow, { idCells }: Layout): Line {
  const { glyph, word, tone } = peerRole(row);
  return [
    span(`${nodeLabel(row, idCells - 1)} `),
    span(fit(`${glyph} ${word}`, ROLE), tone),
    span(fit(statusText(row), STATUS), statusTone(row)),
  ];
}

function nodeLabel({ id, node }: PeerRow, cells: number): string {
  if (id.length >= cells - 1) return fitEnd(id, cells);
  const hasHost = cells >= ID_CELLS_WIDE - 1;
  const [host = ""] =
    node === null || !hasHost ? [] : cleanLine(node.labels[HOST_LABEL] ?? "").split(".");
  const parts = [id, host === id ? "" : host];
  return fit(parts.filter(Boolean).join(" "), cells);
}

function resourceCells(
  { numberCells, format }: Resource,
  amounts: Amounts | undefined,
  { barCells, hasAmounts }: Layout,
): Line {
  const bar = amounts === undefined ? [span(" ".repeat(barCells))] : usageBar(amounts, barCells);
  const values = [amounts?.used, amounts?.reserved, amounts?.total];
  const texts = values.map((value) => (value === undefined ? "-" : format(value)));
  const numbers = hasAmounts
    ? amountCells(texts, numberCells)
    : fitRight(percent(amounts), PERCENT);
  return [span(" "), ...bar, span(numbers)];
}

const amountCells = (texts: readonly string[], cells: number): string =>
  `${texts.map((text) => fitRight(text, cells)).join("")}  `;

const percent = (amounts: Amounts | undefined): string =>
  amounts?.used === undefined || amounts.total === 0
    ? "-"
    : `${Math.round((100 * amounts.used) / amounts.total)}%`;

/** A new leader does not know its followers' progress yet; 0 is not a valid log index. */
const progress = ({ peer }: PeerRow, field: "matchIndex" | "lag" | "inflight"): string =>
  peer?.known === true && peer.matchIndex > 0 ? formatCount(peer[field]) : "-";
