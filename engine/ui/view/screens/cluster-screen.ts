import { cleanLine } from "../../../lib/text/clean-text.ts";
import { formatLatency } from "../../../lib/time/format-duration.ts";
import { statusOf } from "../../../model/node/node-status.ts";
import { withoutPersonal } from "../../../model/node/personal-node.ts";
import { approvalsText, cachedAttention } from "../attention.ts";
import { fitRight, formatAge, formatCount } from "../format.ts";
import type { Scene } from "../frame.ts";
import { jobWindow } from "../job-list.ts";
import { bold, EMPTY_LINE, type Line, lineWidth, plainLine, rule, span } from "../line.ts";
import { lossWarnings, survivalText } from "../loss-text.ts";
import type { Model } from "../model.ts";
import { nodeNotes } from "../node-notes.ts";
import { hasPeers, notableEvents, quorumOf } from "../peer-rows.ts";
import { alertText } from "../schedule-text.ts";
import { BAR_LEGEND } from "../usage/usage-bar.ts";
import { nodeTable } from "./node-table.ts";
import { problemLines } from "./problem-lines.ts";
import { withPane } from "./side-pane.ts";

const NOTES_MAX = 2;
/** The dashes and spaces of a rule with two texts. */
const RULE_CELLS = 7;
const ROWS_PER_EVENT = 8;
/** Older events leave their rows to the jobs. */
const EVENT_AGE_MILLIS_MAX = 24 * 3_600_000;

/** The first page: what needs attention, the nodes and their problems, then what is running. */
export function clusterScreen(scene: Scene, rows: number): readonly Line[] {
  const { model, size } = scene;
  const totals = totalsLine(model, cachedAttention(model).late);
  const hasLegend = lineWidth([...totals, ...BAR_LEGEND]) + RULE_CELLS <= size.columns;
  const problems = problemLines(scene, Math.floor(rows / 3));
  const top = [
    ...problems,
    ...nodeTable(scene, Math.floor((rows - problems.length) / 3)),
    ...(hasPeers(model.status) ? [quorumLine(scene)] : []),
    ...lossLines(scene),
    ...noteLines(scene),
    ...eventLines(scene, Math.floor((rows - problems.length) / ROWS_PER_EVENT)),
    rule(size.columns, totals, hasLegend ? BAR_LEGEND : []),
    ...overdueLines(model),
  ];
  const left = rows - top.length;
  return [...top, ...withPane(scene, left, (narrowed) => jobWindow(narrowed, left).lines)];
}

/** Runs that should have started. They are no alert yet, so the list of problems lacks them. */
const overdueLines = ({ polled: { overview } }: Model): readonly Line[] =>
  (overview?.lateSchedules ?? [])
    .filter(({ kind }) => kind === "overdue")
    .slice(0, NOTES_MAX)
    .map((late) => plainLine(`!  ${alertText(late)}`, "warn"));

const eventLines = ({ model, now }: Scene, count: number): readonly Line[] =>
  notableEvents(model)
    .filter(({ at }) => now - at < EVENT_AGE_MILLIS_MAX)
    .toReversed()
    .slice(0, count)
    .map(({ at, text }) => [
      span(`   ${fitRight(formatAge(now - at), 3)} ago  `, "muted"),
      span(text),
    ]);

/** Totals are history, so only what waits for a user has a colour. */
function totalsLine({ polled: { overview, attention }, status }: Model, late: number): Line {
  const failed = overview?.failedTotal ?? 0;
  const repaired = overview?.repairedTotal ?? 0;
  const isWell = attention?.schedulesTotal === 0 && attention.jobsTotal === 0;
  const approvals = status === null ? "" : approvalsText(status);
  return [
    isWell && span("✓ no open failures", "ok"),
    failed > 0 && span(`${formatCount(failed)} failed in 24h`),
    repaired > 0 && span(`${formatCount(repaired)} repaired`),
    late > 0 && span(`${formatCount(late)} late`),
    approvals !== "" && bold(`! ${approvals}`, "warn"),
  ]
    .filter((part) => part !== false)
    .map((part, at) => (at === 0 ? part : { ...part, text: `  ${part.text}` }));
}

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
