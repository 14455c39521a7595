import type { Client, ClusterStatus, Node } from "../../engine/client/client.ts";
import { isLowDiskWarning } from "../../engine/model/disk/low-disk-messages.ts";
import { TASK_HOST_DISCONNECTED } from "../../engine/model/node/node-warnings.ts";
import { pauseText } from "../../engine/model/notes/pause-text.ts";
import { counted } from "../../engine/ui/view/format.ts";
import { totalJobCount, wholeJobs } from "../../engine/ui/view/job-counts.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { type NlFailure, nlFailure, orFail } from "../cli/nl-failure.ts";
import { programName } from "../cli/program-name.ts";
import type { World } from "../cli/world.ts";
import { connectTo } from "../connection/connect.ts";
import { rememberLeader } from "../connection/last-leader.ts";
import { clientDirectory, type LocalNode, localRpcAddress } from "../data-root/cluster-file.ts";
import { agentPid, logSince } from "../data-root/node-process.ts";
import { releasePorts } from "../data-root/ports.ts";
import { missingQuorum } from "./missing-quorum.ts";
import { type StartedNode, type Starting, startMissing } from "./start-nodes.ts";
import { exitReason, printNodes } from "./start-report.ts";
import { stopStartedNodes } from "./stop-started-nodes.ts";

/** Only matters on a busy machine: an exited node or a missing quorum is detected immediately. */
const START_LIMIT_MILLIS = 60_000;
const REQUEST_TIMEOUT_MILLIS = 2_000;
const POLL_MILLIS = 25;
/** A node can serve without its task host. This long after the election, that is only a warning. */
const HOST_TIMEOUT_MILLIS = 12_000;

export type BringUp = Starting & {
  readonly world: World;
  /** Fail, rather than warn, if a started node does not connect to its task host. */
  readonly requiresHost?: boolean;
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
  const { steps } = waiting.options;
  const leader = await steps.step(
    "waiting for a leader",
    () => waiting.leader(),
    ({ leaderId, term }) => `${leaderId} is leader, term ${term}`,
  );
  let { webAddress } = leader;
  if (waiting.live.length > 0) {
    const { statuses, nodes } = await steps.step(
      "waiting for the nodes to catch up and accept jobs",
      () => waiting.caughtUp(leader),
      (ready) => syncSummary(waiting, ready),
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

type Ready = { readonly statuses: readonly ClusterStatus[]; readonly nodes: readonly Node[] };

function syncSummary({ live, options }: Waiting, { statuses }: Ready): string {
  if (live.length === 0) return "the other nodes keep running";
  const index = Math.max(...statuses.map(({ appliedIndex }) => appliedIndex));
  const names = live.map(({ node }) => node.id).join(" ");
  const all = options.cluster.nodes.length;
  const subject = live.length === all ? `${all} of ${all}` : names;
  const isLow = statuses.every(({ warnings }) => warnings.some(isLowDiskWarning));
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
  options.steps.line(`  ✓ resumed: ${counted(jobs, "job")}, index ${status.appliedIndex}${rest}`);
}

/** The conditions that `nl up` waits for, and the nodes that exit in the meantime. */
class Waiting {
  readonly options: BringUp;
  readonly client: Client;
  readonly #started: readonly StartedNode[];
  #ledSince = Number.POSITIVE_INFINITY;
  readonly #ended = new Set<string>();
  #voterCount: number | null = null;
  /** Voters that `nl up` does not start, which count as running. */
  #joinedCount = 0;

  constructor(options: BringUp, started: readonly StartedNode[], client: Client) {
    this.options = options;
    this.#started = started;
    this.client = client;
  }

  /** The started nodes that are still running. */
  get live(): readonly StartedNode[] {
    return this.#started.filter(({ node }) => !this.#ended.has(node.id));
  }

  leader(): Promise<ClusterStatus> {
    return this.#poll("no leader was elected", async () => {
      const status = await this.client.getStatus();
      if (!status.ok) return null;
      const { leaderId, ready, peers } = status.value;
      const voters = peers.filter(({ role }) => role !== "learner");
      const local = this.options.cluster.nodes.map(({ id }) => id);
      this.#voterCount = voters.length;
      this.#joinedCount = voters.filter(({ nodeId }) => !local.includes(nodeId)).length;
      return leaderId !== "" && ready ? status.value : null;
    });
  }

  /** Waits until each started node reports itself in sync and the cluster lists it as ready. */
  async caughtUp(leader: ClusterStatus): Promise<Ready> {
    this.#ledSince = performance.now();
    const clients = new Map<string, Client>();
    for (const { node } of this.live) clients.set(node.id, await this.#clientOf(node));
    try {
      return await this.#poll("some nodes were not ready", () => this.#ready(leader, clients));
    } finally {
      for (const client of clients.values()) client.close();
    }
  }

  #clientOf(node: LocalNode): Promise<Client> {
    const directory = clientDirectory(this.options.root);
    return connectTo([localRpcAddress(node)], directory, REQUEST_TIMEOUT_MILLIS);
  }

  async #ready(leader: ClusterStatus, clients: ReadonlyMap<string, Client>): Promise<Ready | null> {
    const ids = this.live.map(({ node }) => node.id);
    const requests = ids.flatMap((id) => clients.get(id)?.getStatus() ?? []);
    const [listed, ...answers] = await Promise.all([this.client.listNodes(), ...requests]);
    const statuses = answers.flatMap((answer) => (answer.ok ? [answer.value] : []));
    const canWait =
      this.options.requiresHost || performance.now() - this.#ledSince < HOST_TIMEOUT_MILLIS;
    const isInSync = ({ ready, appliedIndex, warnings }: ClusterStatus) =>
      ready &&
      appliedIndex >= leader.commitIndex &&
      !(canWait && warnings.includes(TASK_HOST_DISCONNECTED));
    if (!listed.ok || statuses.length < ids.length || !statuses.every(isInSync)) return null;
    const nodes = listed.value.nodes.filter(
      ({ id, liveness, version }) => ids.includes(id) && liveness !== "lost" && version !== "",
    );
    return nodes.length < ids.length ? null : { statuses, nodes };
  }

  async #poll<T>(late: string, check: () => Promise<T | null>): Promise<T> {
    const deadline = performance.now() + START_LIMIT_MILLIS;
    for (;;) {
      const answer = await check();
      if (this.options.world.interrupted.aborted) throw new Interrupted("");
      this.#checkExitedNodes();
      if (answer !== null) return answer;
      if (performance.now() > deadline) throw this.#tooSlow(late);
      await Bun.sleep(POLL_MILLIS);
    }
  }

  #checkExitedNodes(): void {
    const { root, cluster, only, steps } = this.options;
    for (const { node, logFrom } of this.live) {
      if (agentPid(root, node.id) !== null) continue;
      this.#ended.add(node.id);
      // The count may have come from this node and include former members; get it again from a
      // running node.
      this.#voterCount = null;
      const sentence = `${node.id} did not start: ${exitReason(logSince(root, node.id, logFrom))}`;
      if (only !== undefined) throw nlFailure("refused", sentence, SEE_STATUS);
      steps.reportFailure(sentence);
    }
    const nodes = cluster.nodes.length + this.#joinedCount;
    const live = cluster.nodes.filter(({ id }) => agentPid(root, id) !== null).length;
    const running = live === 0 ? 0 : live + this.#joinedCount;
    const missing = missingQuorum({ nodes, voters: this.#voterCount, running });
    if (missing === null) return;
    const { quorum, all } = missing;
    if (only !== undefined) {
      const sentence = `${only} is running, but an election requires ${quorum} of ${all} nodes`;
      throw nlFailure("no_leader", sentence, "start the other nodes: nl up");
    }
    if (this.#ended.size === 0) return;
    throw nlFailure(
      "refused",
      `${running} of ${all} nodes are running, but a quorum requires ${quorum}`,
      "no data was lost; fix the errors above, then run nl up again",
    );
  }

  #tooSlow(late: string): NlFailure {
    const { root } = this.options;
    for (const { node, logFrom } of this.live) {
      this.options.steps.warn(`last log lines of ${node.id}:`);
      for (const line of logSince(root, node.id, logFrom).slice(-3)) {
        this.options.world.err(`      ${line}\n`);
      }
    }
    const limit = START_LIMIT_MILLIS / 1000;
    return nlFailure("no_leader", `${late} within ${limit} s`, SEE_STATUS);
  }
}

const SEE_STATUS = "see: nl status";
