import type { Client, ClusterStatus, Node } from "../../engine/client/client.ts";
import { OLDEST_LEVEL } from "../../engine/model/feature-level.ts";
import { STAYS_STOPPED, TASK_HOST_DISCONNECTED } from "../../engine/model/node/node-warnings.ts";
import { hasVote } from "../../engine/model/node/peer-role.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { type NlFailure, nlFailure } from "../cli/nl-failure.ts";
import { connectTo } from "../connection/connect.ts";
import { clientDirectory, type LocalNode, localRpcAddress } from "../data-root/cluster-file.ts";
import { agentPid, logSince } from "../data-root/node-process.ts";
import { readBootFile } from "./at-boot/boot-file.ts";
import type { BringUp } from "./bring-up.ts";
import { missingQuorum } from "./missing-quorum.ts";
import type { StartedNode } from "./start-nodes.ts";
import { exitReason } from "./start-report.ts";

export type Ready = {
  readonly statuses: readonly ClusterStatus[];
  readonly nodes: readonly Node[];
};

/** Only matters on a busy machine: an exited node or a missing quorum is detected immediately. */
export const START_LIMIT_MILLIS = 60_000;
const REQUEST_TIMEOUT_MILLIS = 2_000;
const POLL_MILLIS = 25;
const EXIT_POLL_MILLIS = 250;
/** A node can serve without its task host. This long after the election, that is only a warning. */
const HOST_TIMEOUT_MILLIS = 12_000;

/** The conditions that `nl up` waits for, and the nodes that exit in the meantime. */
export class Waiting {
  readonly options: BringUp;
  readonly client: Client;
  readonly #started: readonly StartedNode[];
  #ledSince = Number.POSITIVE_INFINITY;
  readonly #ended = new Set<string>();
  #rejectedCount = 0;
  #voterCount: number | null = null;
  /** Voters that `nl up` does not start, which count as running. */
  #joined: readonly string[] = [];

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
      const voters = peers.filter(hasVote);
      const local = this.options.cluster.nodes.map(({ id }) => id);
      this.#voterCount = voters.length;
      this.#joined = voters.map(({ nodeId }) => nodeId).filter((id) => !local.includes(id));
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
    // The list waits until an old cluster has opened. A status from before that calls it closed.
    const listed = await this.client.listNodes();
    const answers = await Promise.all(ids.flatMap((id) => clients.get(id)?.getStatus() ?? []));
    const statuses = answers.flatMap((answer) => (answer.ok ? [answer.value] : []));
    const canWait =
      this.options.requiresHost || performance.now() - this.#ledSince < HOST_TIMEOUT_MILLIS;
    const openLevel = Math.min(OLDEST_LEVEL, Math.max(...statuses.map((one) => one.featureLevel)));
    const isInSync = ({ ready, appliedIndex, warnings, featureLevel }: ClusterStatus) =>
      ready &&
      featureLevel >= openLevel &&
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
      const answer = await this.#watchingNodes(check());
      if (this.options.world.interrupted.aborted) throw new Interrupted("");
      this.#checkExitedNodes();
      if (answer !== null) return answer;
      if (performance.now() > deadline) throw this.#tooSlow(late);
      await Bun.sleep(POLL_MILLIS);
    }
  }

  /** The client retries a call for its whole timeout if the node exits after accepting it. */
  async #watchingNodes<T>(call: Promise<T>): Promise<T> {
    const exited = Promise.withResolvers<never>();
    const timer = setInterval(() => {
      try {
        this.#checkExitedNodes();
      } catch (failure) {
        exited.reject(failure);
      }
    }, EXIT_POLL_MILLIS);
    return Promise.race([call, exited.promise]).finally(() => clearInterval(timer));
  }

  #checkExitedNodes(): void {
    const { root, cluster, only, steps } = this.options;
    // Read once: an agent that exits between two readings would be missing from the quorum
    // without its error having been reported.
    const liveIds = cluster.nodes.map(({ id }) => id).filter((id) => agentPid(root, id) !== null);
    for (const { node, logFrom } of this.live) {
      if (liveIds.includes(node.id)) continue;
      this.#ended.add(node.id);
      // The count may have come from this node and include former members; get it again from a
      // running node.
      this.#voterCount = null;
      const lines = logSince(root, node.id, logFrom);
      if (lines.some((line) => line.includes(STAYS_STOPPED))) this.#rejectedCount += 1;
      const sentence = `${node.id} did not start: ${exitReason(lines)}`;
      if (only !== undefined) throw nlFailure("refused", sentence, SEE_STATUS);
      steps.reportFailure(sentence);
    }
    this.#checkQuorum(liveIds.length);
  }

  #checkQuorum(liveCount: number): void {
    const { root, cluster, only } = this.options;
    const nodes = cluster.nodes.length + this.#joined.length;
    const running = liveCount === 0 ? 0 : liveCount + this.#joined.length;
    const missing = missingQuorum({ nodes, voters: this.#voterCount, running });
    if (missing === null) return;
    const { quorum, all } = missing;
    if (only !== undefined) {
      const sentence = `${only} is running, but an election requires ${quorum} of ${all} nodes`;
      throw nlFailure("no_leader", sentence, "start the other nodes: nl up");
    }
    if (this.#ended.size === 0) return;
    if (this.#rejectedCount === this.#ended.size) throw noLongerMembers(root);
    throw nlFailure(
      "refused",
      all === 1
        ? "the server is not running"
        : `${running} of ${all} nodes are running, but a quorum requires ${quorum}`,
      "no data was lost; fix the errors above, then run nl up again",
    );
  }

  #tooSlow(late: string): NlFailure {
    const { root } = this.options;
    const limit = START_LIMIT_MILLIS / 1000;
    const hasLeader = Number.isFinite(this.#ledSince);
    if (
      !hasLeader &&
      this.#joined.length > 0 &&
      2 * this.#joined.length >= (this.#voterCount ?? 0)
    ) {
      return nlFailure(
        "no_leader",
        `${late} within ${limit} s; the quorum needs voters on other machines: ${this.#joined.join(", ")}`,
        "the nodes here keep waiting; run nl node start there, or if those are lost: nl help standbys",
      );
    }
    for (const { node, logFrom } of this.live) {
      this.options.steps.warn(`last log lines of ${node.id}:`);
      for (const line of logSince(root, node.id, logFrom).slice(-3)) {
        this.options.world.err(`      ${line}\n`);
      }
    }
    return nlFailure("no_leader", `${late} within ${limit} s`, SEE_STATUS);
  }
}

const noLongerMembers = (root: string): NlFailure =>
  nlFailure(
    "refused",
    "the cluster continues without this machine",
    readBootFile(root) === null
      ? "to add it again, run on a server: nl cluster add --server HOST"
      : "to stop starting its nodes at boot: nl up --no-at-boot",
  );

const SEE_STATUS = "see: nl status";
