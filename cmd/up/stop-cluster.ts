import { counted } from "../../engine/ui/view/format.ts";
import { localNodes } from "../data-root/cluster-file.ts";
import { agentPid, signal, stopAgent, taskHosts } from "../data-root/node-process.ts";
import { waitForExit } from "../data-root/process-file.ts";
import { type NodeProcess, processesUnder } from "../data-root/process-scan.ts";
import { stopUnits } from "./at-boot/managed-nodes.ts";
import { NodeUnits } from "./at-boot/node-units.ts";

/** After a second SIGTERM, a task host kills its tasks and exits within this time. */
const HOST_LIMIT_MILLIS = 3_000;

export type Stopped = {
  /** Nodes that ran and were stopped. */
  readonly nodes: readonly string[];
  /** Nodes with a process that could not be stopped. */
  readonly stuck: readonly string[];
};

export type Stopping = {
  /** The maximum time that tasks get between TERM and KILL. */
  readonly graceMillis: number;
  /** Receives a line that names the jobs that are stopped. */
  readonly report?: (line: string) => void;
  /** Only these nodes; default all. */
  readonly only?: readonly string[];
  /** Processes to leave running. */
  readonly except?: ReadonlySet<number>;
};

/**
 * Stops every process that `nl up` started: the agents transfer leadership and exit, then the task
 * hosts stop their tasks. Data is kept.
 */
export async function stopCluster(root: string, options: Stopping): Promise<Stopped> {
  // The task hosts come second: an agent that is about to stop may still be starting one.
  const agents = await stopAll(running(root, "agent", options), stopAgent);
  stopUnits(new NodeUnits(root, process.env), options.only);
  const living = running(root, "task-host", options);
  const jobs = await runningJobs(root, living);
  if (jobs.length > 0) {
    options.report?.(`stopping ${counted(jobs.length, "running job")}: ${jobs.join(" ")}\n`);
  }
  const hosts = await stopAll(living, (pid) => stopTaskHost(pid, options.graceMillis));
  const nodes = new Set([...agents, ...hosts].map(({ nodeId }) => nodeId));
  const stuck = new Set([...agents, ...hosts].filter(({ ok }) => !ok).map(({ nodeId }) => nodeId));
  return { nodes: [...nodes].sort(), stuck: [...stuck].sort() };
}

function stopAll(processes: readonly NodeProcess[], stop: (pid: number) => Promise<boolean>) {
  return Promise.all(processes.map(async ({ pid, nodeId }) => ({ nodeId, ok: await stop(pid) })));
}

async function runningJobs(
  root: string,
  hosts: readonly NodeProcess[],
): Promise<readonly string[]> {
  const { startedJobs } = await import("../../engine/task-host/tasks/started-jobs.ts");
  const directories = hosts.flatMap(({ pid, nodeId }) =>
    taskHosts(root, nodeId).flatMap((host) => (host.pid === pid ? [host.directory] : [])),
  );
  return (await Promise.all(directories.map(startedJobs))).flat().sort();
}

function running(
  root: string,
  kind: NodeProcess["kind"],
  { only, except }: Stopping,
): readonly NodeProcess[] {
  const found = new Map<number, NodeProcess>();
  // If cluster.json is damaged, the process scan below still finds the processes.
  for (const nodeId of only ?? localNodes(root).map(({ id }) => id)) {
    for (const pid of pidsOf(root, kind, nodeId)) found.set(pid, { pid, kind, nodeId });
  }
  for (const each of processesUnder(root)) if (each.kind === kind) found.set(each.pid, each);
  return [...found.values()].filter(
    ({ pid, nodeId }) => (only?.includes(nodeId) ?? true) && except?.has(pid) !== true,
  );
}

function pidsOf(root: string, kind: NodeProcess["kind"], nodeId: string): readonly number[] {
  if (kind === "task-host") return taskHosts(root, nodeId).map(({ pid }) => pid);
  const pid = agentPid(root, nodeId);
  return pid === null ? [] : [pid];
}

/** Sends TERM, and again after the grace period, which makes the host kill its tasks. */
async function stopTaskHost(pid: number, graceMillis: number): Promise<boolean> {
  signal(pid, "SIGTERM");
  if (await waitForExit(pid, graceMillis)) return true;
  signal(pid, "SIGTERM");
  if (await waitForExit(pid, HOST_LIMIT_MILLIS)) return true;
  signal(pid, "SIGKILL");
  return waitForExit(pid, HOST_LIMIT_MILLIS);
}
