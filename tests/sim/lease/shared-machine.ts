import { err, ok } from "../../../engine/lib/result.ts";
import { NOBODY, type NodeId } from "../../../engine/model/ids.ts";
import type { NodeLabels } from "../../../engine/model/jobs/constraints.ts";
import { machineIdLabels } from "../../../engine/model/node/machine-id.ts";
import type { LocalTasks } from "../../../engine/platform/local-tasks.ts";
import type { Timers } from "../../../engine/platform/timers.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import type { Fact } from "../../../engine/state/fact.ts";
import { changesExemption, LEASE_EXEMPTION } from "../../../engine/state/nodes/lease-exemption.ts";
import { attemptSpec } from "../../../engine/state/nodes/mark-node.ts";
import { must } from "../checker.ts";
import type { SimCluster } from "../cluster.ts";
import type { Machine } from "../node/machine.ts";
import type { NodeProfile } from "../node/node-profile.ts";
import type { SimNode } from "../node/sim-node.ts";
import type { SimWorker } from "../node/sim-worker.ts";
import type { SimRandom } from "../world/sim-random.ts";

type Options = {
  readonly cluster: SimCluster<SimNode>;
  readonly profile: NodeProfile;
  readonly servers: readonly Machine[];
  readonly workers: () => readonly SimWorker[];
  readonly random: SimRandom;
};

const FIRST_PAUSE_MILLIS = [1_200, 3_000] as const;
/** Longer than a node takes to be lost. */
const PAUSE_MILLIS = [3_200, 4_800] as const;
const STOP_MILLIS = [5, 1_000] as const;
const STOP_FAILURE_CHANCE = 0.25;

/** The machine of the first nodes, if they share one: its pauses, and its exemption from the lease. */
export class SharedMachine {
  readonly #options: Options;
  /** Every server reports each fact, and again after a restart. */
  #seenIndex = 0;

  constructor(options: Options) {
    this.#options = options;
  }

  labels(nodeId: NodeId): NodeLabels {
    if (this.#options.profile.machines === undefined) return {};
    const id = this.#isLocal(nodeId) ? "shared" : nodeId;
    return machineIdLabels(id, { account: "sim", directory: nodeId });
  }

  start(): void {
    const { cluster, profile, random } = this.#options;
    if (profile.machines === undefined) return;
    if (profile.machines !== "asleep" && random.chance(0.7)) return;
    cluster.time.after(random.between(...FIRST_PAUSE_MILLIS), () => this.#pause());
  }

  /** What a leader can do to the other nodes. It may fail at first. */
  localTasks(self: NodeId, timers: Timers): LocalTasks {
    const { cluster, random } = this.#options;
    const { coverage } = cluster.observer;
    return {
      hasRebooted: () => false,
      stop: ({ node, mayStopHost }, done) => {
        must(this.#isLocal(self), "only local tasks are stopped", () => `${self} stops ${node.id}`);
        const host = this.#local().find(({ nodeId }) => nodeId === node.id)?.host;
        timers.after(random.between(...STOP_MILLIS), () => {
          if (
            host === undefined ||
            (host.isUp && !mayStopHost) ||
            random.chance(STOP_FAILURE_CHANCE)
          ) {
            coverage.failedLocalStops += 1;
            return done(err("simulated"));
          }
          coverage.localStops += 1;
          host.crash();
          cluster.time.after(random.between(...STOP_MILLIS), () => host.restart());
          done(ok(undefined));
        });
      },
    };
  }

  onFacts(facts: readonly Fact[], view: ClusterView): void {
    if (this.#options.profile.machines === undefined) return;
    for (const fact of facts) if (fact.index > this.#seenIndex) this.#check(fact, view);
    this.#seenIndex = Math.max(this.#seenIndex, view.appliedIndex);
  }

  #check(fact: Fact, view: ClusterView): void {
    const { cluster, profile } = this.#options;
    const { coverage } = cluster.observer;
    if (changesExemption(fact) && view.records(LEASE_EXEMPTION).size === 0) {
      coverage.endedExemptions += 1;
    }
    if (fact.kind === "members-changed") {
      for (const peer of fact.voters) this.#mustNotPrecedeEnd(`n${peer}` as NodeId, view);
    }
    if (fact.kind !== "attempt-changed") return;
    if (fact.state === "assigned") this.#mustNotPrecedeEnd(fact.nodeId, view);
    const attempt = view.attempt(fact.attemptId);
    if (attempt === undefined || (fact.state !== "lost" && attempt.end !== "lease-lost")) return;
    must(profile.machines !== "asleep", "a pause costs nothing", () => `${attempt.id} is lost`);
    if (fact.state === "lost" && attemptSpec(view, attempt).lostAfterMillis > 0) {
      coverage.lostAfterwards += 1;
    }
  }

  /** A server elsewhere gets a job or a vote only when no member's task outlives its lease. */
  #mustNotPrecedeEnd(nodeId: NodeId, view: ClusterView): void {
    if (this.#isLocal(nodeId) || view.nodes.get(nodeId)?.peerId === NOBODY) return;
    const exempt = this.#local().find(
      ({ nodeId: id, host }) => view.nodes.has(id) && host.isExempt && host.runningCount > 0,
    );
    must(exempt === undefined, "the exemption ends first", () => {
      return `${nodeId} takes part while ${exempt?.nodeId} is exempt`;
    });
  }

  /**
   * Freezes every agent and lease proxy. The hosts go on enforcing the lease, which stands for
   * killing the frozen tasks when the machine wakes.
   */
  #pause(): void {
    const { cluster, workers, random } = this.#options;
    const hosts = this.#local().map(({ host }) => host);
    const processes = [
      ...cluster.peers
        .filter((peer) => this.#isLocal(`n${peer}` as NodeId))
        .map((peer) => cluster.process(peer)),
      ...workers().map((worker) => (this.#isLocal(worker.machine.nodeId) ? worker.process : null)),
    ];
    // The exemption begins a heartbeat after the last node has registered.
    const isExempt = hosts.every((host) => host.isExempt);
    if (this.#options.profile.machines === "asleep" && !isExempt) return;
    cluster.observer.traceLine(() => "the machine is paused");
    if (hosts.some((host) => host.runningCount > 0)) cluster.observer.coverage.machinePauses += 1;
    for (const host of hosts) host.isPaused = true;
    for (const process of processes) process?.freeze();
    cluster.time.after(random.between(...PAUSE_MILLIS), () => {
      for (const host of hosts) host.isPaused = false;
      for (const process of processes) process?.thaw();
    });
  }

  #local(): readonly Machine[] {
    const { servers, workers } = this.#options;
    const all = [...servers, ...workers().map(({ machine }) => machine)];
    return all.filter(({ nodeId }) => this.#isLocal(nodeId));
  }

  /** Of the servers that join later, the first and every other one is elsewhere. */
  #isLocal(nodeId: NodeId): boolean {
    const { machines, nodeCount } = this.#options.profile;
    if (machines === "separate") return nodeId === "n1";
    const number = Number(nodeId.slice(1));
    return number <= nodeCount || (number - nodeCount) % 2 === 0;
  }
}
