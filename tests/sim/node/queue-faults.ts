import type { NodeId, PeerId } from "../../../engine/model/ids.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import type { SimCluster } from "../cluster.ts";
import type { SimProcess } from "../world/sim-process.ts";
import type { SimRandom } from "../world/sim-random.ts";
import type { Machine } from "./machine.ts";
import { RepeatedCommands } from "./repeated-commands.ts";
import { urgentJob } from "./short-jobs.ts";
import type { SimNode } from "./sim-node.ts";
import { FIRST_WORKER, type SimWorker } from "./sim-worker.ts";
import type { Workload } from "./workload.ts";

type Options = {
  readonly cluster: SimCluster<SimNode>;
  /** Of the servers, by peer id. */
  readonly machines: readonly Machine[];
  readonly workers: readonly SimWorker[];
  readonly workload: Workload;
  readonly random: SimRandom;
};

/** A server or a worker node. */
type Target = {
  readonly peerId: PeerId;
  readonly machine: Machine;
  readonly process: SimProcess | null;
  readonly crash: () => void;
  readonly start: () => void;
};

const STRIKES = [
  ...(["urgent", "urgent", "urgent", "cancel", "cancel", "drain", "drain"] as const),
  ...(["cut", "freeze", "kill", "kill-host"] as const),
];
/** A node that is cut off later than this is not declared lost before the calm phase. */
const FENCE_UNTIL_MILLIS = 4_000;
const FENCE_CHANCE = 0.25;
const STRIKES_MAX = 6;
const PAUSE_MILLIS = [20, 300] as const;
const QUEUED_MIN = 3;
/** Longer than it takes to declare a node lost. */
const LOSS_MILLIS = 4_200;
/** The longest outlasts the wait after which the leader recalls a queue that does not move. */
const STALLS_MILLIS = [0, 150, 150, 300, 900];
const DELAY_MILLIS_MAX = 80;
const OUTAGE_MILLIS = [50, 1_800] as const;

type Strike = (typeof STRIKES)[number] | "fence";

/** A queue exists for a fraction of a second, so these faults wait for one instead of for a time. */
export class QueueFaults {
  readonly #options: Options;
  readonly #commands: RepeatedCommands;
  #strikes = 0;
  #nextAtMillis = 0;
  #isStopped = false;

  constructor(options: Options) {
    this.#options = options;
    this.#commands = new RepeatedCommands(options.cluster, options.random);
  }

  /** Call it when a node has applied entries. */
  onApplied(view: ClusterView): void {
    const { cluster, random } = this.#options;
    if (this.#isStopped || !view.slotQueues.hasQueued || this.#strikes === STRIKES_MAX) return;
    if (cluster.time.now < this.#nextAtMillis) return;
    const busy = [...view.nodes.keys()].filter((id) => view.slotQueues.queuedOn(id) >= QUEUED_MIN);
    if (busy.length === 0) return;
    const nodeId = busy.includes(FIRST_WORKER) ? FIRST_WORKER : random.pick(busy);
    this.#strikes += 1;
    this.#nextAtMillis = cluster.time.now + random.between(...PAUSE_MILLIS);
    const isFenced = cluster.time.now < FENCE_UNTIL_MILLIS && random.chance(FENCE_CHANCE);
    const strike = isFenced ? "fence" : random.pick(STRIKES);
    const target = this.#targetOf(nodeId);
    if (target === undefined) return;
    // The slots stay taken while the node learns of its queue, and then of the fault.
    const stallMillis = isFenced ? LOSS_MILLIS : random.pick(STALLS_MILLIS);
    target.machine.host.stall(stallMillis);
    this.#later(random.between(0, DELAY_MILLIS_MAX), () => this.#strike(strike, target, view));
  }

  stop(): void {
    this.#isStopped = true;
  }

  #strike(strike: Strike, target: Target, view: ClusterView): void {
    const { cluster, random, workload } = this.#options;
    const { nodeId, host } = target.machine;
    const millis = random.between(...OUTAGE_MILLIS);
    cluster.observer.traceLine(() => `queue fault: ${strike} ${nodeId}`);
    switch (strike) {
      case "urgent":
        workload.submit(urgentJob(random));
        return;
      case "cancel":
        this.#cancel(nodeId, view);
        return;
      case "drain":
        this.#drain(nodeId, millis);
        return;
      case "fence":
        this.#cut(target, LOSS_MILLIS);
        return;
      case "cut":
        workload.submit(urgentJob(random));
        this.#cut(target, millis);
        return;
      case "freeze":
        target.process?.freeze();
        this.#later(millis, () => target.process?.thaw());
        return;
      case "kill":
        target.crash();
        this.#later(random.pick([5, millis]), target.start);
        return;
      case "kill-host":
        host.crash();
        this.#later(random.pick([5, millis]), () => host.restart());
        return;
    }
  }

  #targetOf(nodeId: NodeId): Target | undefined {
    const { cluster, machines, workers } = this.#options;
    const worker = workers.find(({ machine }) => machine.nodeId === nodeId);
    if (worker !== undefined) {
      const { peerId, machine, process } = worker;
      return {
        peerId,
        machine,
        process,
        crash: () => worker.crash(),
        start: () => worker.start(),
      };
    }
    const peerId = cluster.peers.find((peer) => machines[peer - 1]?.nodeId === nodeId);
    const machine = machines[(peerId ?? 0) - 1];
    if (peerId === undefined || machine === undefined) return undefined;
    const crash = (): void => cluster.crash(peerId, "process");
    const start = (): void => cluster.start(peerId);
    return { peerId, machine, process: cluster.process(peerId), crash, start };
  }

  /** One queued job, or its whole array. */
  #cancel(nodeId: NodeId, view: ClusterView): void {
    const { random, workload } = this.#options;
    const queued = [...view.slotQueues.on(nodeId).values()].flatMap((queue) => queue.queued);
    if (queued.length === 0) return;
    const { id, links } = random.pick(queued).job;
    workload.cancel(random.chance(0.75) ? id : links?.array || id);
  }

  /** The calm phase undrains every node. */
  #drain(nodeId: NodeId, millis: number): void {
    this.#commands.until({ kind: "drain-node", nodeId, deadlineMillis: 1_000, message: "" }, () =>
      this.#later(millis, () => this.#commands.until({ kind: "undrain-node", nodeId }, () => {})),
    );
  }

  #cut({ peerId }: Target, millis: number): void {
    const { network, peers, time } = this.#options.cluster;
    for (const other of peers.filter((peer) => peer !== peerId)) {
      network.cut(peerId, other);
      network.cut(other, peerId);
    }
    // The end of one cut heals all of them.
    this.#nextAtMillis = time.now + millis;
    this.#later(millis, () => network.heal());
  }

  #later(millis: number, act: () => void): void {
    this.#options.cluster.time.after(millis, () => {
      if (!this.#isStopped) act();
    });
  }
}
