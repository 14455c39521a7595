import { type NlError, nlError } from "../../../engine/model/error-code.ts";
import { NlFailure, nlFailure } from "../../cli/nl-failure.ts";
import type { HostProgress } from "../add/host-progress.ts";
import {
  findObstacle,
  isRedundant,
  type NodeState,
  type Obstacle,
  type Outage,
  planRolling,
} from "./plan-rolling.ts";
import { RebootRejected, type RollingCluster, type RollingHost } from "./ports.ts";

export type Rolling = {
  /** `upgraded` also stands for changed settings. */
  readonly goal: "upgraded" | "restarted" | "rebooted";
  readonly cluster: RollingCluster;
  readonly progress: Pick<HostProgress, "show" | "done" | "warn" | "end">;
  readonly interrupted: AbortSignal;
  /** Each node must have a driver afterwards, even if it had none before. */
  readonly requiresDrivers?: boolean;
};

/** `driverless` has the nodes that had no driver before the change, and need none after it. */
type Change = Rolling & { readonly driverless: ReadonlySet<string> };

export type HostResult = {
  readonly host: string;
  readonly node: string | null;
  readonly result: Rolling["goal"] | "added" | "unchanged" | "planned" | "skipped" | "failed";
  readonly error?: NlError & { readonly step: string };
};

const CHECK = "check the cluster";
const KEEP = "keep the change";

/** Changes one host at a time. At the first failure, restores that host and skips the rest. */
export async function roll(
  hosts: readonly RollingHost[],
  options: Rolling,
): Promise<readonly HostResult[]> {
  const { cluster, goal, requiresDrivers } = options;
  let nodes = await cluster.observe();
  const excused = requiresDrivers ? [] : nodes.filter(({ isUp, isHealthy }) => isUp && !isHealthy);
  const rolling = { ...options, driverless: new Set(excused.map(({ nodeId }) => nodeId)) };
  const { pending, unchanged } = selectHosts(hosts, nodes);
  const total = pending.size;
  const results = [...unchanged];
  for (;;) {
    // The leader may have changed, or a server failed.
    const { order, blocked } = planRolling(nodes, new Set(pending.keys()), outageOf(goal));
    const host = pending.get(order[0] ?? "");
    if (host === undefined) {
      if (goal === "upgraded" && blocked.size === 0) await releaseLevel(nodes, rolling);
      return [...results, ...skipped(pending, blocked)];
    }
    pending.delete(host.nodeId);
    const turn = await new HostTurn(host, `${total - pending.size} of ${total}`, rolling).run();
    results.push(turn.result);
    if (turn.nodes === null) return [...results, ...skipped(pending, new Map())];
    nodes = turn.nodes;
  }
}

/** What `roll` would do now, in its order. */
export function previewRoll(
  hosts: readonly RollingHost[],
  nodes: readonly NodeState[],
  goal: Rolling["goal"],
): readonly HostResult[] {
  const { pending, unchanged } = selectHosts(hosts, nodes);
  const { order, blocked } = planRolling(nodes, new Set(pending.keys()), outageOf(goal));
  const planned = order.flatMap((nodeId) => pending.get(nodeId) ?? []);
  for (const nodeId of order) pending.delete(nodeId);
  return [
    ...unchanged,
    ...planned.map((host) => resultOf(host, "planned")),
    ...skipped(pending, blocked),
  ];
}

export const stepError = (host: string, step: string, error: NlError) => ({
  ...error,
  step,
  message: `${host}: cannot ${step}: ${error.message}`,
});

const outageOf = (goal: Rolling["goal"]): Outage => (goal === "rebooted" ? "machine" : "agent");

function selectHosts(hosts: readonly RollingHost[], nodes: readonly NodeState[]) {
  const healthy = new Set(nodes.filter(({ isHealthy }) => isHealthy).map(({ nodeId }) => nodeId));
  const outdated = hosts.filter(({ isCurrent, nodeId }) => !isCurrent || !healthy.has(nodeId));
  const pending = new Map(outdated.map((host) => [host.nodeId, host]));
  const others = hosts.filter((host) => pending.get(host.nodeId) !== host);
  return { pending, unchanged: others.map((host) => resultOf(host, "unchanged")) };
}

const resultOf = ({ name, nodeId }: RollingHost, result: HostResult["result"]): HostResult => ({
  host: name,
  node: nodeId,
  result,
});

const skipped = (
  hosts: ReadonlyMap<string, RollingHost>,
  blocked: ReadonlyMap<string, Obstacle>,
): readonly HostResult[] =>
  [...hosts.values()].map((host) => {
    const obstacle = blocked.get(host.nodeId);
    if (obstacle === undefined) return resultOf(host, "skipped");
    const error = nlError("wrong_state", obstacle.reason, obstacle.hint);
    return { ...resultOf(host, "skipped"), error: stepError(host.name, "stop the node", error) };
  });

async function releaseLevel(nodes: readonly NodeState[], rolling: Change): Promise<void> {
  const isExcused = ({ nodeId, role, isUp, isDrained }: NodeState): boolean =>
    (role === "worker" && isDrained) || (isUp && rolling.driverless.has(nodeId));
  const unhealthy = nodes.filter((node) => !node.isHealthy && !isExcused(node));
  if (unhealthy.length === 0) return rolling.cluster.releaseLevel();
  const names = unhealthy.map(({ nodeId }) => nodeId).join(", ");
  rolling.progress.warn(names, "not healthy; a new feature level waits until you repeat this");
}

/** The steps of one host. */
class HostTurn {
  readonly #host: RollingHost;
  readonly #position: string;
  readonly #rolling: Rolling;
  readonly #needsDriver: boolean;
  #step = "";
  #state: "running" | "restarted" | "kept" = "running";

  constructor(host: RollingHost, position: string, rolling: Change) {
    this.#host = host;
    this.#position = position;
    this.#rolling = rolling;
    this.#needsDriver = !rolling.driverless.has(host.nodeId);
  }

  /** `nodes` is the cluster afterwards, or null if the change must stop. */
  async run(): Promise<{ result: HostResult; nodes: readonly NodeState[] | null }> {
    const host = this.#host;
    const { cluster, goal, interrupted, progress } = this.#rolling;
    try {
      await this.#prepare();
      await this.#change();
      this.#begin(CHECK);
      return { result: resultOf(host, goal), nodes: await cluster.observe() };
    } catch (cause) {
      if (cause instanceof RebootRejected) this.#state = "running";
      await this.#undo();
      if (!(cause instanceof NlFailure)) throw cause;
      const reason = interrupted.aborted ? nlError("refused", "interrupted") : cause.error;
      const error = stepError(host.name, this.#step, reason);
      const result = resultOf(host, this.#state === "kept" ? goal : "failed");
      return { result: { ...result, error }, nodes: null };
    } finally {
      await host.close();
      progress.end(host.name);
    }
  }

  async #prepare(): Promise<void> {
    const host = this.#host;
    const { cluster, goal, progress } = this.#rolling;
    this.#begin("prepare the host");
    await host.prepare();
    if (goal === "upgraded") await cluster.holdLevel();
    if (goal === "rebooted") {
      this.#begin("drain the node");
      await cluster.drain(host);
    }
    // A copy or a drain can take hours.
    this.#begin(CHECK);
    const nodes = await cluster.observe();
    this.#begin("stop the node");
    const obstacle = findObstacle(nodes, host.nodeId, outageOf(goal));
    if (obstacle !== null) throw nlFailure("wrong_state", obstacle.reason, obstacle.hint);
    const isVoter = nodes.some(({ nodeId, role }) => nodeId === host.nodeId && role !== "worker");
    if (isVoter && !isRedundant(nodes) && nodes.length > 1) {
      progress.warn(host.name, `the cluster has no quorum while ${host.nodeId} restarts`);
    }
  }

  async #change(): Promise<void> {
    const host = this.#host;
    const { cluster, goal, interrupted, progress } = this.#rolling;
    this.#begin(goal === "rebooted" ? "reboot" : "start the node");
    this.#state = "restarted";
    await host.restart();
    this.#begin("run a job");
    const check = { needsDriver: this.#needsDriver, interrupted };
    let evidence = await cluster.awaitHealthy(host, check);
    if (goal === "rebooted" && (await cluster.undrain(host.nodeId))) {
      evidence = await cluster.awaitHealthy(host, check);
    }
    this.#step = KEEP;
    await host.keep();
    this.#state = "kept";
    progress.done(host.name, `${host.nodeId} ${evidence} (${this.#position})`);
  }

  /** An interrupt does not cut this short. */
  async #undo(): Promise<void> {
    const { cluster, goal, progress } = this.#rolling;
    const { name, nodeId } = this.#host;
    if (this.#state === "kept") return;
    try {
      if (goal !== "rebooted") await this.#restore();
      else if (this.#state === "running") await cluster.undrain(nodeId);
      else progress.warn(name, `${nodeId} may still be drained: nl node ls`);
    } catch (cause) {
      if (!(cause instanceof NlFailure)) throw cause;
      progress.warn(name, `cannot confirm that ${nodeId} works as before: ${cause.message}`);
    }
  }

  async #restore(): Promise<void> {
    if (this.#state === "running") return;
    const { cluster, progress } = this.#rolling;
    const { name, nodeId } = this.#host;
    progress.show(name, `restore ${nodeId}`);
    await this.#host.restore();
    // The host may have kept the change before the connection was lost.
    if (this.#step !== KEEP) progress.warn(name, `restored the binary and settings of ${nodeId}`);
    const restored = { name, nodeId, readDrivers: async () => null };
    const evidence = await cluster.awaitHealthy(restored, { needsDriver: this.#needsDriver });
    progress.done(name, `${nodeId} ${evidence}`);
  }

  #begin(step: string): void {
    this.#step = step;
    if (this.#rolling.interrupted.aborted) throw nlFailure("refused", "interrupted");
    this.#rolling.progress.show(this.#host.name, `${step} (${this.#position})`);
  }
}
