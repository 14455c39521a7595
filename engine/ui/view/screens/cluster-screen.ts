import { formatLatency } from "../../../lib/format-duration.ts";
import { formatCount } from "../format.ts";
import type { Scene } from "../frame.ts";
import { jobHeader } from "../job-columns.ts";
import { noJobs, rowOf } from "../job-list.ts";
import { EMPTY_LINE, inverted, type Line, plainLine, span } from "../line.ts";
import { isUp, peerHeader, peerLine, peerRows } from "../peer-rows.ts";
import { listedJobs, selectedNode } from "../selection.ts";

/** The cluster screen: the leader, each node's replication progress, and recent jobs. */
export function clusterScreen(scene: Scene, rows: number): readonly Line[] {
  const { model, ui, size } = scene;
  const chosen = selectedNode(ui, model);
  const peers = peerRows(model);
  const top = [
    peerHeader(size.columns),
    ...peers.map((row) => {
      const line: Line = [span(row.id === chosen ? " > " : "   "), ...peerLine(row, size.columns)];
      return row.id === chosen ? inverted(line) : line;
    }),
    logLine(scene),
    plainLine("─".repeat(size.columns), "muted"),
  ];
  const jobs = listedJobs(ui, model);
  const room = Math.max(0, rows - top.length - 1);
  const shown = jobs.slice(0, room);
  if (jobs.length === 0) return [...top, EMPTY_LINE, noJobs(model)];
  return [
    ...top,
    jobHeader(size.columns - 3, ui.sort),
    ...shown.map((job): Line => [span("   "), ...rowOf(job, scene)]),
  ];
}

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
  const hasCapacity = text.length + disk.length <= size.columns;
  return plainLine(hasCapacity ? text + disk : text, "muted");
}
