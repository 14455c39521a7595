import type { NodeId, PeerId } from "../../../engine/model/ids.ts";
import { machineId } from "../../../engine/model/node/machine-id.ts";
import type { ClusterView, NodeRecord } from "../../../engine/state/cluster-state.ts";
import { httpAddressOf, rpcAddressOf, storeIdOf } from "../bootstrap.ts";
import { type Member, must } from "../checker.ts";
import type { SimCluster } from "../cluster.ts";
import { misplacedVotes } from "../machines/misplaced-votes.ts";
import type { Quorums } from "../quorums.ts";
import type { SimRandom } from "../world/sim-random.ts";
import { RepeatedCommands } from "./repeated-commands.ts";
import type { SimNode } from "./sim-node.ts";

const TOKEN = { tokenId: "sim", secretHash: "hash" };
const VOTERS_MIN = 3;
const SERVERS_MAX = 5;
const MACHINES_MAX = 8;
const DEADLINE_MILLIS_MAX = 1_500;
const OUTAGE_CHANCE = 0.7;
const OUTAGE_MILLIS = [300, 1_500] as const;

export type NodeOperatorOptions = {
  readonly cluster: SimCluster<SimNode>;
  readonly quorums: Quorums;
  readonly random: SimRandom;
  readonly changeMillisMax: number;
  /** Of newcomers. */
  readonly featureLevel: number;
  /** A machine with an empty disk, not started yet: it knows its own name and nothing else. */
  readonly addMachine: () => PeerId;
};

/** Joins, promotes and removes nodes with the commands behind `nl cluster`. */
export class NodeOperator {
  readonly #options: NodeOperatorOptions;
  readonly #cluster: SimCluster<SimNode>;
  readonly #random: SimRandom;
  readonly #commands: RepeatedCommands;
  /** Nodes that are being removed, from the moment that was decided. */
  readonly leaving = new Set<PeerId>();
  #isStopped = false;

  constructor(options: NodeOperatorOptions) {
    this.#options = options;
    this.#cluster = options.cluster;
    this.#random = options.random;
    this.#commands = new RepeatedCommands(options.cluster, options.random);
  }

  start(): void {
    const tokenOptions = { role: "server", lifetimeMillis: 3_600_000, uses: MACHINES_MAX } as const;
    this.#commands.until({ kind: "create-join-token", ...TOKEN, ...tokenOptions }, () =>
      this.#later(),
    );
  }

  /** Destroys a machine and its disk. Returns false if the quorum could not tolerate that now. */
  lose({ nodeId, peerId }: Member): boolean {
    if (!this.#options.quorums.canLose([peerId], this.leaving)) return false;
    this.#cluster.retire(peerId);
    this.#cluster.observer.wiped(peerId, this.#options.quorums.isMember(peerId));
    this.#commands.until({ kind: "leave-node", nodeId, deadlineMillis: 0 }, () => {});
    return true;
  }

  /** Starts no more changes. Those already requested must still complete. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Empty when the Raft configuration matches the node table. */
  unmetCondition({ nodes }: ClusterView): string {
    if (this.#commands.unanswered > 0) return "a change of the members has no answer";
    const leaving = [...nodes.values()].find(({ seat: raftRole }) => raftRole === "leaving");
    if (leaving !== undefined) return `${leaving.id} has not left yet`;
    const leader = this.#cluster.leader();
    const conf =
      leader === null ? undefined : this.#cluster.driver(leader)?.replica.status().raft.conf;
    if (conf === undefined) return "nobody leads";
    const staying = [...nodes.values()].filter(({ seat: raftRole }) => raftRole !== "none");
    const isMember = ({ peerId, seat: raftRole }: NodeRecord): boolean =>
      conf.learners.includes(peerId) || (raftRole === "voter" && conf.voters.includes(peerId));
    const isComplete =
      staying.every(isMember) &&
      conf.voters.length + conf.learners.length === staying.length &&
      conf.votersOutgoing.length === 0;
    if (!isComplete) return `the members are ${conf.voters} and ${conf.learners}`;
    const servers = staying
      .filter(({ seat: raftRole }) => raftRole === "voter")
      .map((node) => ({
        machine: machineId(node) || node.id,
        votes: conf.voters.includes(node.peerId),
      }));
    return misplacedVotes(servers);
  }

  #later(): void {
    const { changeMillisMax } = this.#options;
    this.#cluster.time.after(this.#random.between(20, changeMillisMax), () => {
      if (this.#isStopped) return;
      const leader = this.#cluster.leader();
      const view = leader === null ? undefined : this.#cluster.driver(leader)?.replica.view;
      if (view === undefined) this.#later();
      else this.#act(view);
    });
  }

  #act({ nodes }: ClusterView): void {
    const staying = [...nodes.values()].filter(
      ({ seat: raftRole }) => raftRole === "voter" || raftRole === "learner",
    );
    const voters = staying.filter(({ seat: raftRole }) => raftRole === "voter");
    const learners = staying.filter(({ seat: raftRole }) => raftRole === "learner");
    const mayJoin =
      staying.length < SERVERS_MAX && this.#cluster.observer.members.length < MACHINES_MAX;
    const leavers = voters.length > VOTERS_MIN ? staying : learners;
    if (learners.length > 0 && this.#random.chance(0.4)) this.#promote(this.#random.pick(learners));
    else if (mayJoin && this.#random.chance(0.6)) this.#join();
    else if (leavers.length > 0) this.#remove(this.#random.pick(leavers));
    else this.#later();
  }

  #join(): void {
    const { observer } = this.#cluster;
    const nodeId = `n${observer.members.length + 1}` as NodeId;
    const node = {
      name: "",
      storeId: storeIdOf(nodeId),
      rpcAddress: rpcAddressOf(nodeId),
      httpAddress: httpAddressOf(nodeId),
      seat: this.#random.pick(["voter", "voter", "learner"] as const),
      featureLevel: this.#options.featureLevel,
      version: "sim",
    } as const;
    this.#commands.until({ kind: "redeem-join-token", ...TOKEN, node }, (outcome) => {
      must(outcome.kind === "ok", "joining", () => `${nodeId} is refused`);
      observer.coverage.joins += 1;
      // Some machines start late, and some are removed before they ever start.
      const peer = this.#options.addMachine();
      this.#cluster.time.after(this.#random.between(1, 500), () => this.#cluster.start(peer));
      this.#later();
    });
  }

  #promote({ id: nodeId }: NodeRecord): void {
    this.#commands.until({ kind: "set-seat", nodeId, seat: "voter" }, () => this.#later());
  }

  #remove({ id: nodeId, peerId }: NodeRecord): void {
    this.leaving.add(peerId);
    const isOutage = this.#random.chance(OUTAGE_CHANCE) && this.#cutPower(peerId);
    const deadlineMillis = isOutage ? 0 : Math.floor(this.#random.between(10, DEADLINE_MILLIS_MAX));
    this.#commands.until({ kind: "leave-node", nodeId, deadlineMillis }, () => this.#later());
  }

  /** Leaves so few voters that the leader must keep `leaver`, although it has not noticed yet. */
  #cutPower(leaver: PeerId): boolean {
    const leader = this.#cluster.leader();
    const conf = this.#cluster.observer.members[(leader ?? 0) - 1]?.status?.conf;
    if (conf?.voters.length !== SERVERS_MAX || !conf.voters.includes(leaver)) return false;
    for (const peer of conf.voters.filter((id) => id !== leader && id !== leaver).slice(0, 2)) {
      this.#cluster.crash(peer, "machine");
      this.#cluster.time.after(this.#random.between(...OUTAGE_MILLIS), () =>
        this.#cluster.start(peer),
      );
    }
    return true;
  }
}
