import type { Client, Node } from "../../engine/client/client.ts";
import type { Result } from "../../engine/lib/result.ts";
import type { NlError } from "../../engine/model/error-code.ts";
import { LOG_LINES, type LogTail } from "../../engine/model/node/diagnosis.ts";
import { readLogTail } from "../../engine/node/node-log.ts";
import type { MachineNode } from "../nodes/machine-nodes.ts";
import { findRemotely } from "./check-node.ts";
import type { Finding } from "./finding.ts";
import type { ReachedCluster } from "./reach-cluster.ts";

export type NodeReport = {
  readonly name: string;
  readonly findings: readonly Finding[];
  readonly log: readonly string[];
  /** Why something is missing; empty if nothing is. */
  readonly problem: string;
};

type Sources = {
  readonly cluster: ReachedCluster | null;
  readonly members: readonly Node[];
  readonly here: readonly MachineNode[];
  readonly onProgress: (done: number, all: number) => void;
};

const NODES_AT_ONCE = 16;

/** The log and findings of every node. The logs on this machine are read even without a cluster. */
export async function collectNodes({
  cluster,
  members,
  here,
  onProgress,
}: Sources): Promise<readonly NodeReport[]> {
  const isMember = ({ clusterId }: MachineNode) =>
    cluster === null || clusterId === cluster.status.clusterId;
  const reports = await Promise.all(
    here.map((node) => readHere(node, isMember(node) ? node.nodeId : node.directory)),
  );
  if (cluster === null) return reports;
  const remote = members.filter(({ id }) => !reports.some(({ name }) => name === id));
  const queue = remote.values();
  const collect = async (): Promise<void> => {
    for (const node of queue) {
      onProgress(reports.length, here.length + remote.length);
      reports.push(await fetchRemotely(cluster.client, node));
    }
  };
  await Promise.all(Array.from({ length: NODES_AT_ONCE }, collect));
  return reports;
}

async function readHere({ directory, isRunning }: MachineNode, name: string): Promise<NodeReport> {
  const report = withLog(name, await readLogTail(directory, LOG_LINES));
  return isRunning ? report : { ...report, problem: report.problem || "its agent is not running" };
}

async function fetchRemotely(client: Client, node: Node): Promise<NodeReport> {
  const log = await client.readNodeLog({ nodeId: node.id, lines: LOG_LINES });
  const report = withLog(node.id, log);
  if (!log.ok && log.error.code !== "disk_failed") return report;
  const found = await findRemotely(client, node);
  return found.ok
    ? { ...report, findings: found.value }
    : { ...report, problem: found.error.message };
}

function withLog(name: string, log: Result<LogTail, NlError>): NodeReport {
  if (log.ok) {
    const { lines } = log.value;
    const problem = lines.length === 0 ? "nl.log in its directory is missing or empty" : "";
    return { name, findings: [], log: lines, problem };
  }
  const { code, message } = log.error;
  const problem = code === "forbidden" ? "only an administrator can read its log" : message;
  return { name, findings: [], log: [], problem };
}
