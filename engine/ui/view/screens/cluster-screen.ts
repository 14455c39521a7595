import { formatLatency } from "../../../lib/format-duration.ts";
import { type Attention, cachedAttention } from "../attention.ts";
import { formatCount } from "../format.ts";
import type { Scene } from "../frame.ts";
import { jobWindow } from "../job-list.ts";
import { bold, EMPTY_LINE, type Line, plainLine, rule, span } from "../line.ts";
import { isUp } from "../peer-rows.ts";
import { BAR_LEGEND } from "../usage/usage-bar.ts";
import { nodeTable } from "./node-table.ts";
import { withPane } from "./side-pane.ts";

const ALERTS_MAX = 2;

/** The first page: the nodes and the Raft log, then what needs attention and what is running. */
export function clusterScreen(scene: Scene, rows: number): readonly Line[] {
  const { model, size } = scene;
  const attention = cachedAttention(model);
  const totals = model.status === null ? [] : totalsLine(attention);
  const top = [
    ...nodeTable(scene, Math.floor(rows / 3)),
    logLine(scene),
    rule(size.columns, totals, BAR_LEGEND),
    ...attention.alerts.slice(0, ALERTS_MAX).map((alert) => plainLine(`!  ${alert}`, "warn")),
  ];
  const left = rows - top.length;
  return [...top, ...withPane(scene, left, (narrowed) => jobWindow(narrowed, left).lines)];
}

const totalsLine = ({ failed, late }: Attention): Line => [
  failed === 0
    ? span("✓ no failures in 24h", "ok")
    : bold(`✗ ${formatCount(failed)} failed in 24h`, "error"),
  ...(late === 0 ? [] : [bold(`  ! ${formatCount(late)} late`, "warn")]),
];

function logLine({ model, size }: Scene): Line {
  const { status } = model;
  if (status === null) return EMPTY_LINE;
  const voters = status.peers.filter(({ role }) => role !== "learner");
  const quorum = Math.floor(voters.length / 2) + 1;
  const age =
    status.digestAgeMillis > 2_000
      ? `  peers as of ${Math.round(status.digestAgeMillis / 1000)}s ago`
      : "";
  const text =
    `   log ${formatCount(status.lastIndex)}  commit ${formatCount(status.commitIndex)}` +
    `  applied ${formatCount(status.appliedIndex)}   quorum ${quorum}/${voters.length}` +
    `  can lose ${Math.max(0, voters.filter(isUp).length - quorum)}${age}`;
  const write = status.logWrite;
  const disk = write && write.count > 0 ? `  disk ${formatLatency(write.p50Micros)}` : "";
  const fits = text.length + disk.length <= size.columns;
  return plainLine(fits ? text + disk : text, "muted");
}
