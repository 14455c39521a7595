import type { NodeId } from "../../../engine/model/ids.ts";
import { BLOB, type BlobRecord } from "../../../engine/state/blobs/blob.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import type { Disks } from "../checkers/store/copies-survive.ts";
import type { SimCluster } from "../cluster.ts";
import { RepeatedCommands } from "../node/repeated-commands.ts";
import type { SimNode } from "../node/sim-node.ts";
import { FIRST_WORKER, type SimWorker } from "../node/sim-worker.ts";
import type { SimRandom } from "../world/sim-random.ts";

type Options = {
  readonly cluster: SimCluster<SimNode>;
  readonly workers: readonly SimWorker[];
  readonly disks: Disks;
  readonly random: SimRandom;
};

const STRIKES = ["damage", "damage", "delete", "kill", "drain", "kill-and-drain"] as const;
const MENU_SHARE = 0.6;
const PAUSE_MILLIS = [100, 1_200] as const;
/** The longest is enough to declare a node lost. */
const OUTAGES_MILLIS = [50, 800, 2_500, 4_200];
/** Before and after the leader suspects the dead holder, but before it is declared lost. */
const DRAIN_DELAY_MILLIS = [400, 1_800] as const;
const DRAIN_MILLIS = [500, 2_500] as const;
const LEAVE_CHANCE = 0.4;

/** Faults that aim at the holders of one blob. Each seed enables a part of them. */
export class DataFaults {
  readonly #options: Options;
  readonly #commands: RepeatedCommands;
  readonly #menu: readonly (typeof STRIKES)[number][];
  #isStopped = false;

  constructor(options: Options) {
    this.#options = options;
    this.#commands = new RepeatedCommands(options.cluster, options.random);
    this.#menu = STRIKES.filter(() => options.random.chance(MENU_SHARE));
  }

  get unanswered(): number {
    return this.#commands.unanswered;
  }

  start(): void {
    const { cluster, random } = this.#options;
    if (this.#menu.length === 0) return;
    this.#later(random.between(...PAUSE_MILLIS), () => {
      const leader = cluster.leader();
      const view = leader === null ? undefined : cluster.driver(leader)?.replica.view;
      if (view !== undefined) this.#strike(view);
      this.start();
    });
  }

  /** The calm phase restarts and undrains every node. */
  stop(): void {
    this.#isStopped = true;
  }

  #strike(view: ClusterView): void {
    const { cluster, random, disks } = this.#options;
    const holding = ({ holders }: BlobRecord): readonly NodeId[] =>
      [...view.nodes.keys()].filter((nodeId) => holders.includes(nodeId));
    const blobs = [...view.records(BLOB).values()].filter((blob) => holding(blob).length > 0);
    if (blobs.length === 0) return;
    const files = blobs.filter(({ content }) => content === "files");
    const blob = random.pick(files.length > 0 && random.chance(0.7) ? files : blobs);
    const [strike, nodeId] = [random.pick(this.#menu), random.pick(holding(blob))];
    const { observer } = cluster;
    observer.traceLine(() => `data fault: ${strike} ${nodeId}, which holds ${blob.id}`);
    switch (strike) {
      case "damage":
        disks.get(nodeId)?.damage(blob.id);
        observer.coverage.damagedBlobs += 1;
        return;
      case "delete":
        disks.get(nodeId)?.lose(blob.id);
        observer.coverage.missingBlobs += 1;
        return;
      case "kill":
        this.#kill(nodeId, random.pick(OUTAGES_MILLIS));
        return;
      case "drain":
        this.#drain(nodeId);
        return;
      case "kill-and-drain":
        this.#killAndDrain(
          nodeId,
          holding(blob).find((other) => other !== nodeId),
        );
        return;
    }
  }

  #killAndDrain(victim: NodeId, other: NodeId | undefined): void {
    if (other === undefined) return;
    this.#kill(victim, Math.max(...OUTAGES_MILLIS));
    this.#later(this.#options.random.between(...DRAIN_DELAY_MILLIS), () => {
      this.#options.cluster.observer.coverage.drainsAfterDeath += 1;
      this.#drain(other);
    });
  }

  #kill(nodeId: NodeId, millis: number): void {
    const { cluster, workers } = this.#options;
    const worker = workers.find(({ machine }) => machine.nodeId === nodeId);
    const server = cluster.observer.members.find((member) => member.nodeId === nodeId);
    worker?.crash();
    if (server !== undefined) cluster.crash(server.peerId, "process");
    this.#later(millis, () => {
      worker?.start();
      if (server !== undefined) cluster.start(server.peerId);
    });
  }

  /** Servers are removed by the operator. One worker node stays, as it may be the only one to run jobs. */
  #drain(nodeId: NodeId): void {
    const { cluster, workers, random } = this.#options;
    const { coverage } = cluster.observer;
    const isWorker = workers.some(({ machine }) => machine.nodeId === nodeId);
    coverage.drainsWithData += 1;
    if (isWorker && nodeId !== FIRST_WORKER && random.chance(LEAVE_CHANCE)) {
      coverage.workerLeaves += 1;
      this.#commands.until({ kind: "leave-node", nodeId, deadlineMillis: 300 }, () => {});
      return;
    }
    this.#commands.until({ kind: "drain-node", nodeId, deadlineMillis: 300, message: "" }, () =>
      this.#later(random.between(...DRAIN_MILLIS), () =>
        this.#commands.until({ kind: "undrain-node", nodeId }, () => {}),
      ),
    );
  }

  #later(millis: number, act: () => void): void {
    this.#options.cluster.time.after(millis, () => {
      if (!this.#isStopped) act();
    });
  }
}
