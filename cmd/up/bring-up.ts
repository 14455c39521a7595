import type { ClusterStatus } from "../../engine/client/client.ts";
import { isLowDiskWarning } from "../../engine/model/disk/low-disk-messages.ts";
import { pauseText } from "../../engine/model/notes/pause-text.ts";
import { counted } from "../../engine/ui/view/format.ts";
import { totalJobCount, wholeJobs } from "../../engine/ui/view/job-counts.ts";
import { hasPeers } from "../../engine/ui/view/peer-rows.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { orFail } from "../cli/nl-failure.ts";
import { programName } from "../cli/program-name.ts";
import type { World } from "../cli/world.ts";
import { connectTo } from "../connection/connect.ts";
import { rememberLeader } from "../connection/last-leader.ts";
import { clientDirectory, localRpcAddress } from "../data-root/cluster-file.ts";
import { agentPid, signal } from "../data-root/node-process.ts";
import { releasePorts } from "../data-root/ports.ts";
import { processesUnder } from "../data-root/process-scan.ts";
import { type Starting, startMissing } from "./start-nodes.ts";
import { printNodes } from "./start-report.ts";
import { stopCluster } from "./stop-cluster.ts";
import { type Ready, START_LIMIT_MILLIS, Waiting } from "./waiting.ts";

export type BringUp = Starting & {
  readonly world: World;
  /** Fail, rather than warn, if a started node does not connect to its task host. */
  readonly requiresHost?: boolean;
  /** The cluster already runs with the same driver, so where jobs run is no news. */
  readonly keepsDriver?: boolean;
};

export type Up = {
  readonly leaderId: string;
  readonly featureLevel: number;
  readonly started: readonly string[];
  /** Nodes that are not running. */
  readonly missing: readonly string[];
  /** Taken from the first started node, so that it is stable; empty if it has none. */
  readonly webAddress: string;
};

/**
 * Starts the stopped nodes, then waits until there is a leader and each started node has caught up
 * and accepts jobs. A node that fails to start is reported; it is an error only without a quorum.
 */
export async function bringUp(options: BringUp): Promise<Up> {
  const { root, cluster, world } = options;
  const undo = stopStartedNodes(root, world);
  const started = await startMissing(options);
  const client = await connectTo(
    cluster.nodes.map(localRpcAddress),
    clientDirectory(root),
    START_LIMIT_MILLIS,
  );
  const { interrupted } = world;
  const closeNow = () => client.close();
  interrupted.addEventListener("abort", closeNow, { once: true });
  try {
    const leader = await untilUp(new Waiting(options, started, client));
    const leading = cluster.nodes.find(({ id }) => id === leader.leaderId);
    if (leading !== undefined) rememberLeader(root, localRpcAddress(leading));
    const missing = cluster.nodes.filter(({ id }) => agentPid(root, id) === null);
    const { leaderId, featureLevel, webAddress } = leader;
    return {
      leaderId,
      featureLevel,
      webAddress,
      started: started.map(({ node }) => node.id),
      missing: missing.map(({ id }) => id),
    };
  } catch (error) {
    if (!interrupted.aborted) throw error;
    await undo.now(started.map(({ node }) => node.id));
    throw new Interrupted("");
  } finally {
    undo.forget();
    interrupted.removeEventListener("abort", closeNow);
    client.close();
    releasePorts();
  }
}

async function untilUp(waiting: Waiting): Promise<ClusterStatus> {
  const { steps, cluster } = waiting.options;
  const isAlone = cluster.nodes.length === 1;
  const leader = await steps.step(
    isAlone ? "waiting for the server" : "waiting for a leader",
    () => waiting.leader(),
    (status) =>
      hasPeers(status) && waiting.live.length > 0
        ? `${status.leaderId} is leader, term ${status.term}`
        : null,
  );
  let { webAddress } = leader;
  if (waiting.live.length > 0) {
    const { statuses, nodes } = await steps.step(
      `waiting for ${isAlone ? "the server to" : "the nodes to catch up and"} accept jobs`,
      () => waiting.caughtUp(leader),
      (ready) => syncSummary(waiting, ready, hasPeers(leader)),
    );
    webAddress = statuses[0]?.webAddress ?? webAddress;
    printNodes(statuses, nodes[0]?.drivers ?? [], waiting.options);
  }
  const { isNew, only } = waiting.options;
  if (!isNew && only === undefined && waiting.live.length > 0) await printResumed(waiting);
  if (leader.pause) {
    const { world } = waiting.options;
    const resume = `${programName(world.env)} cluster resume`;
    steps.warn(`no job starts until ${resume}: ${pauseText(leader.pause, world.now())}`);
  }
  return { ...leader, webAddress };
}

function syncSummary(
  { live, options }: Waiting,
  { statuses }: Ready,
  isReplicated: boolean,
): string | null {
  if (live.length === 0) return "the other nodes keep running";
  const index = Math.max(...statuses.map(({ appliedIndex }) => appliedIndex));
  const names = live.map(({ node }) => node.id).join(" ");
  const all = options.cluster.nodes.length;
  const subject = live.length === all ? `${all} of ${all}` : names;
  const isLow = statuses.every(({ warnings }) => warnings.some(isLowDiskWarning));
  if (!isReplicated) return isLow ? null : "ready for jobs";
  return `${subject} in sync at index ${index}${isLow ? "" : ", ready for jobs"}`;
}

async function printResumed({ options, client }: Waiting): Promise<void> {
  const status = orFail(await client.getStatus());
  const counts = wholeJobs(status);
  if (counts === null) return;
  const jobs = totalJobCount(counts);
  if (jobs === 0) return;
  const open = counts.pending + counts.assigned + counts.running;
  const rest = open === 0 ? "" : `, ${open} unfinished`;
  options.steps.line(`  ✓ resumed: ${counted(jobs, "job")}${rest}`);
}

/**
 * Handles Ctrl-C during startup: stops the newly started nodes and their task hosts, and leaves
 * the others running. A second Ctrl-C kills them immediately.
 */
function stopStartedNodes(root: string, world: World) {
  const before = new Set(processesUnder(root).map(({ pid }) => pid));
  const forget = world.onForcedExit(() => {
    for (const { pid } of processesUnder(root)) if (!before.has(pid)) signal(pid, "SIGKILL");
  });
  return {
    forget,
    async now(only: readonly string[]): Promise<void> {
      world.err("stopping the started nodes… (press Ctrl-C again to kill them) ");
      await stopCluster(root, { graceMillis: 0, only, except: before, report: world.err });
      world.err(`done; to resume: ${programName(world.env)} up\n`);
    },
  };
}
