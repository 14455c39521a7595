import type { Client, ClusterStatus, PeerStatus } from "../../engine/client/client.ts";
import { formatLatency } from "../../engine/lib/time/format-duration.ts";
import { displayedRole } from "../../engine/model/node/peer-role.ts";
import { pauseText } from "../../engine/model/notes/pause-text.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import type { CommandContext } from "../cli/world.ts";
import { usingClient } from "../connection/with-client.ts";
import { numeric, outputFormat, type Printing, printRecord, printRows } from "../print/print.ts";

export const clusterStatus = command({
  name: "status",
  summary: "Show the leader, the Raft log position and each member's lag",
  operation: "Cluster.GetStatus",
  examples: ["nl cluster status", "nl cluster status -o wide", "nl cluster status -o json"],
  run: usingClient(show),
});

async function show(client: Client, context: CommandContext): Promise<void> {
  const status = orFail(await client.getStatus());
  const format = outputFormat(context.args);
  printRecord(statusRecord(status, format === "wide"), context);
  if (format === "table" || format === "wide") {
    context.world.out("\n");
    printRows(status.peers, peerPrinting, context);
  }
  if (status.pause) context.world.err(`! ${pauseText(status.pause, context.world.now())}\n`);
  for (const warning of status.warnings) context.world.err(`! ${status.nodeId}: ${warning}\n`);
}

const statusRecord = (status: ClusterStatus, isWide: boolean) => ({
  fields: [
    ["cluster", `${status.clusterName} (${status.clusterId})`],
    ["leader", status.leaderId === "" ? "none" : status.leaderId],
    ["term", String(status.term)],
    [
      "log",
      `last ${status.lastIndex}, commit ${status.commitIndex}, applied ${status.appliedIndex}`,
    ],
    ["answered by", `${status.nodeId} (${status.role}), nl ${status.version}`],
    ["state hash", `${status.stateHash} at ${status.appliedIndex}`],
    ...(isWide ? ownFields(status) : []),
  ] as const,
  data: status,
  name: status.leaderId,
});

/** Details of the responding node: its log, its vote and its latencies. */
const ownFields = (status: ClusterStatus): readonly (readonly [string, string])[] => [
  [
    "kept log",
    `first ${status.firstIndex}, durable ${status.durableIndex}, snapshot ${status.snapshotIndex}` +
      `, uncommitted ${status.uncommittedBytes} B`,
  ],
  ["voted for", status.votedFor === "" ? "nobody" : status.votedFor],
  ...(status.transferee === "" ? [] : ([["handing over to", status.transferee]] as const)),
  ["log write", latencyText(status.logWrite)],
  ["commit", latencyText(status.commit)],
  ["apply", latencyText(status.apply)],
  ["loop lag", latencyText(status.loopLag)],
];

const latencyText = (latency: ClusterStatus["commit"]): string =>
  latency === undefined || latency.count === 0
    ? "-"
    : `p50 ${formatLatency(latency.p50Micros)}, p99 ${formatLatency(latency.p99Micros)}` +
      `, max ${formatLatency(latency.maxMicros)}`;

/** `p50/p99`. */
const shortLatency = (latency: PeerStatus["heartbeat"]): string =>
  latency === undefined || latency.count === 0
    ? "-"
    : `${formatLatency(latency.p50Micros)}/${formatLatency(latency.p99Micros)}`;

const peerPrinting: Printing<PeerStatus> = {
  columns: [
    { title: "NODE", value: ({ nodeId }) => nodeId },
    { title: "ROLE", value: displayedRole },
    numeric("MATCH", ({ known, matchIndex }) => (known ? String(matchIndex) : "-")),
    numeric("LAG", ({ known, lag }) => (known ? String(lag) : "-")),
    numeric("SENT", ({ known, inflight }) => (known ? String(inflight) : "-")),
    numeric("HEARTBEAT", ({ heartbeat }) => shortLatency(heartbeat)),
    numeric("LOG WRITE", ({ logWrite }) => shortLatency(logWrite)),
    {
      title: "PROGRESS",
      value: ({ progress }) => (progress === "" ? "-" : progress),
      isWide: true,
    },
    { ...numeric("NEXT", ({ nextIndex }) => String(nextIndex)), isWide: true },
    { ...numeric("SENT B", ({ inflightBytes }) => String(inflightBytes)), isWide: true },
    { ...numeric("APPLY LAG", ({ applyLag }) => String(applyLag)), isWide: true },
    { ...numeric("SESSION", ({ session }) => String(session)), isWide: true },
    { title: "ACTIVE", value: ({ active }) => (active ? "yes" : "no"), isWide: true },
    { title: "ADDRESS", value: ({ address }) => address },
  ],
  name: ({ nodeId }) => nodeId,
};
