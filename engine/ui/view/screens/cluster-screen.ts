import { cleanLine } from "../../../lib/clean-text.ts";
import { formatLatency } from "../../../lib/format-duration.ts";
import { statusOf } from "../../../model/node/node-status.ts";
import { withoutPersonal } from "../../../model/node/personal-node.ts";
import { type Attention, approvalsText, cachedAttention } from "../attention.ts";
import { counted, fitRight, formatAge, formatCount } from "../format.ts";
import type { Scene } from "../frame.ts";
import { jobWindow } from "../job-list.ts";
import {
  bold,
  EMPTY_LINE,
  type Line,
  lineWidth,
  plainLine,
  rule,
  type Span,
  span,
} from "../line.ts";
import { lossWarnings, survivalText } from "../loss-text.ts";
import { nodeNotes } from "../node-notes.ts";
import { hasPeers, notableEvents, quorumOf } from "../peer-rows.ts";
import { BAR_LEGEND } from "../usage/usage-bar.ts";
import { nodeTable } from "./node-table.ts";
import { withPane } from "./side-pane.ts";

const ALERTS_MAX = 2;
const NOTES_MAX = 2;
/** The dashes and spaces of a rule with two texts. */
const RULE_CELLS = 7;
const ROWS_PER_EVENT = 8;
/** Older events leave their rows to the jobs. */
const EVENT_AGE_MILLIS_MAX = 24 * 3_600_000;

/** The first page: the nodes and their problems, then what needs attention and what is running. */
export function clusterScreen(scene: Scene, rows: number): readonly Line[] {
  const { model, size } = scene;
  const attention = cachedAttention(model);
  const totals = model.status === null ? [] : totalsLine(attention, approvalsText(model.status));
  const hasLegend = lineWidth([...totals, ...BAR_LEGEND]) + RULE_CELLS <= size.columns;
  const top = [
    ...nodeTable(scene, Math.floor(rows / 3)),
    ...(hasPeers(model.status) ? [quorumLine(scene)] : []),
    ...lossLines(scene),
    ...noteLines(scene),
    ...eventLines(scene, Math.floor(rows / ROWS_PER_EVENT)),
    rule(size.columns, totals, hasLegend ? BAR_LEGEND : []),
    ...attention.alerts.slice(0, ALERTS_MAX).map((alert) => plainLine(`!  ${alert}`, "warn")),
  ];
  const left = rows - top.length;
  return [...top, ...withPane(scene, left, (narrowed) => jobWindow(narrowed, left).lines)];
}

const eventLines = ({ model, now }: Scene, count: number): readonly Line[] =>
  notableEvents(model)
    .filter(({ at }) => now - at < EVENT_AGE_MILLIS_MAX)
    .toReversed()
    .slice(0, count)
    .map(({ at, text }) => [
      span(`   ${fitRight(formatAge(now - at), 3)} ago  `, "muted"),
      span(text),
    ]);

function failuresSpan({ failed, hasRecovered, repaired }: Attention): Span {
  const repairs = `${formatCount(repaired)} repaired`;
  if (failed === 0)
    return span(repaired === 0 ? "✓ no failures in 24h" : `✓ ${repairs} in 24h`, "ok");
  const failures = `${formatCount(failed)} failed in 24h`;
  if (hasRecovered) return span(`${failures}, all recovered`, "warn");
  return bold(`✗ ${failures}${repaired === 0 ? "" : `, ${repairs}`}`, "error");
}

const totalsLine = (attention: Attention, approvals: string): Line => [
  failuresSpan(attention),
  ...(attention.late === 0 ? [] : [span(`  ${formatCount(attention.late)} late`)]),
  ...(attention.activeAlerts === 0
    ? []
    : [bold(`  ! ${counted(attention.activeAlerts, "alert")}`, "warn")]),
  ...(approvals === "" ? [] : [bold(`  ! ${approvals}`, "warn")]),
];

/** The header has the commit index, so the other indexes appear only if they differ from it. */
function quorumLine({ model: { status, nodes } }: Scene): Line {
  if (status === null) return EMPTY_LINE;
  const { text, isAtRisk } = quorumOf(status, nodes.values());
  const { lastIndex, commitIndex, appliedIndex, logWrite, digestAgeMillis } = status;
  const details = [
    digestAgeMillis > 2_000 && `as of ${Math.round(digestAgeMillis / 1000)}s ago`,
    logWrite?.count && `log write ${formatLatency(logWrite.p50Micros)}`,
    lastIndex > commitIndex && `${formatCount(lastIndex - commitIndex)} uncommitted`,
    commitIndex > appliedIndex && `${formatCount(commitIndex - appliedIndex)} unapplied`,
  ];
  return [
    isAtRisk ? bold(`!  ${text}`, "error") : span(`   ${text}`, "muted"),
    ...details.flatMap((detail) => (detail ? span(`   ${detail}`, "muted") : [])),
  ];
}

/** Only a leader knows which nodes are down. */
function lossLines({ model: { status, polled } }: Scene): readonly Line[] {
  if (!polled.losses || !status?.leaderId) return [];
  const summary = survivalText(polled.losses);
  const warnings = lossWarnings(polled.losses).slice(0, NOTES_MAX);
  return [
    ...(summary === "" ? [] : [plainLine(`   survives ${cleanLine(summary)}`, "muted")]),
    ...warnings.map(({ text }) => plainLine(`!  ${cleanLine(text)}`, "warn")),
  ];
}

/** The row of a node that is down says it all. */
function noteLines({ model, now }: Scene): readonly Line[] {
  const nodes = withoutPersonal(model.nodes.values()).filter(
    (node) => statusOf(node).status !== "down",
  );
  return nodeNotes(nodes, now)
    .slice(0, NOTES_MAX)
    .map((note) => plainLine(`!  ${note}`, "warn"));
}
