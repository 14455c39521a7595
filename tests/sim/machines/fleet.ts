import { assert } from "../../../engine/lib/assert.ts";
import { ok } from "../../../engine/lib/result.ts";
import type { Index, NodeId, PeerId } from "../../../engine/model/ids.ts";
import type { Origin } from "../../../engine/platform/leader-calls.ts";
import type { LocalTasks } from "../../../engine/platform/local-tasks.ts";
import { FakeSnapshotNetwork } from "../../../engine/replica/testing/fake-snapshot-network.ts";
import { bootstrapBytes } from "../bootstrap.ts";
import { type Member, must } from "../checker.ts";
import { SimCluster } from "../cluster.ts";
import { Machine } from "../node/machine.ts";
import { createNodeObserver, traceLogger } from "../node/node-observer.ts";
import type { NodeProfile } from "../node/node-profile.ts";
import { leaderCalls, simControlLink } from "../node/sim-control-link.ts";
import { simHostLink } from "../node/sim-host-link.ts";
import { SimNode } from "../node/sim-node.ts";
import { type PersonalParts, SimWorker, workerIds } from "../node/sim-worker.ts";
import type { Trace } from "../run.ts";
import { SimStore } from "../store/sim-store.ts";
import { SimNetwork } from "../world/network.ts";
import type { SimProcess } from "../world/sim-process.ts";
import { SimRandom } from "../world/sim-random.ts";
import { VirtualTime } from "../world/virtual-time.ts";
import {
  type Site,
  type SiteNode,
  siteAddress,
  siteInstance,
  siteLabels,
  workerLabels,
} from "./site.ts";

type WorkerOptions = {
  readonly personal?: PersonalParts | undefined;
  readonly copyOf?: NodeId;
  readonly onCopy?: () => void;
  readonly hasLeaseProxy?: boolean;
  readonly origin?: Origin;
  readonly featureLevel?: () => number;
};

/** Whole nodes on machines that they may share. It begins as `nl up` does, on one machine. */
export class Fleet {
  readonly cluster: SimCluster<SimNode>;
  readonly store: SimStore;
  readonly firstSite: Site = { name: "a", bootCount: 0, isLost: false };
  /** The level that a server supports from its next start. */
  installedLevel: number;
  readonly #seed: number;
  readonly #profile: NodeProfile;
  readonly #snapshotNetwork: FakeSnapshotNetwork;
  readonly #nodes: SiteNode[] = [];
  readonly #former = new Set<NodeId>();

  constructor(seed: number, trace: Trace, profile: NodeProfile) {
    this.#seed = seed;
    this.#profile = profile;
    this.installedLevel = profile.featureLevel;
    const time = new VirtualTime();
    const observer = createNodeObserver(profile, { seed, time, trace });
    const random = new SimRandom(seed, "network");
    const network = new SimNetwork({
      time,
      random,
      profile: profile.network,
      onSend: (message) => observer.sent(message),
      count: (what) => observer.met(what),
    });
    const boot = (member: Member, process: SimProcess) => this.#boot(member, process);
    this.cluster = new SimCluster({ time, observer, network, boot });
    this.#snapshotNetwork = new FakeSnapshotNetwork({
      chunkBytes: 5_000,
      delayMillis: () => random.between(1, 30),
      stallMillis: 500,
      isReachable: (from, to) => !network.isCut(from, to),
    });
    this.store = new SimStore(this.cluster, new SimRandom(seed, "store"), profile);
    const bootstrap = bootstrapBytes(profile.nodeCount, profile.featureLevel);
    for (const member of observer.members) this.#installServer(member, this.firstSite, bootstrap);
  }

  /** Without those that have left. */
  get nodes(): readonly SiteNode[] {
    return this.#nodes.filter(({ nodeId }) => !this.#former.has(nodeId));
  }

  get servers(): readonly SiteNode[] {
    return this.nodes.filter(({ worker }) => worker === null);
  }

  nodesOn(site: Site): readonly SiteNode[] {
    return this.nodes.filter((node) => node.site === site);
  }

  /** The newest leader on a machine that users can reach. */
  leader(): PeerId | null {
    const { members } = this.cluster.observer;
    const leaders = this.servers
      .filter(({ site }) => !site.isLost)
      .flatMap(({ peerId }) => members[peerId - 1]?.status ?? [])
      .filter(({ role }) => role === "leader");
    return leaders.sort((a, b) => b.term - a.term)[0]?.id ?? null;
  }

  addServer(site: Site): void {
    const member = this.cluster.observer.addMember(null);
    this.#installServer(member, site, null);
    this.cluster.addMember(member);
    this.cluster.start(member.peerId);
  }

  addWorker(site: Site, personal?: PersonalParts): SiteNode {
    const node = this.installWorker(site, { personal });
    this.start(node);
    return node;
  }

  /** With `copyOf`, the machine has the certificate of that node. */
  installWorker(site: Site, { copyOf, ...options }: WorkerOptions): SiteNode {
    const { cluster, store } = this;
    const ids = workerIds(this.#nodes.filter(({ worker }) => worker).length);
    const [nodeId, peerId] = [copyOf ?? ids.nodeId, ids.peerId];
    const machine = this.#machine({ nodeId, peerId }, null, site);
    const worker = new SimWorker({
      cluster,
      store,
      peerId,
      machine,
      ...options,
      random: new SimRandom(this.#seed, ids.nodeId),
      logger: traceLogger(cluster.observer, nodeId),
      get labels() {
        return workerLabels(site, nodeId);
      },
    });
    const node = { nodeId, peerId, site, machine, worker };
    this.#nodes.push(node);
    return node;
  }

  start({ peerId, machine, worker }: SiteNode): void {
    machine.host.restart();
    if (worker === null) this.cluster.start(peerId);
    else worker.start();
  }

  powerOff(site: Site): void {
    this.cluster.observer.traceLine(() => `machine ${site.name} loses power`);
    site.isLost = true;
    site.bootCount += 1;
    for (const { peerId, machine, worker } of this.nodesOn(site)) {
      if (worker === null) this.cluster.crash(peerId, "machine");
      else worker.crash();
      machine.host.crash();
    }
  }

  /** Its tasks continue, so this loss can make attempts overlap. */
  disconnect(site: Site): void {
    this.cluster.observer.traceLine(() => `machine ${site.name} is disconnected`);
    site.isLost = true;
    for (const inside of this.nodesOn(site)) {
      for (const outside of this.nodes.filter((node) => node.site !== site)) {
        this.cluster.network.cut(inside.peerId, outside.peerId);
        this.cluster.network.cut(outside.peerId, inside.peerId);
      }
    }
  }

  restoreAll(): void {
    this.cluster.observer.traceLine(() => "all machines are restored");
    this.cluster.network.heal();
    for (const node of this.nodes) {
      node.site.isLost = false;
      this.start(node);
    }
  }

  #installServer({ nodeId, peerId }: Member, site: Site, bootstrap: Uint8Array | null): void {
    const machine = this.#machine({ nodeId, peerId }, bootstrap, site);
    this.#nodes.push({ nodeId, peerId, site, machine, worker: null });
  }

  #machine(
    ids: Pick<Member, "nodeId" | "peerId">,
    bootstrap: Uint8Array | null,
    site: Site,
  ): Machine {
    const { nodeId, peerId } = ids;
    const { time, observer } = this.cluster;
    const random = new SimRandom(this.#seed, `machine ${nodeId}`);
    const link = simHostLink(this.cluster, peerId, random);
    return new Machine({
      nodeId,
      bootstrap,
      link: {
        holdTasks: (beat, done) =>
          link.holdTasks({ ...beat, instance: siteInstance(site, nodeId) }, done),
      },
      time,
      random,
      unpack: (request) => this.store.unpack(nodeId, request),
      onForgotten: (task) => this.store.onForgotten(task),
      onStarted: (task) => observer.taskStarted(task),
      onEnded: (task) => observer.taskEnded(task),
    });
  }

  #boot({ nodeId, peerId, life, disk }: Member, process: SimProcess): SimNode {
    const { cluster, store } = this;
    const { observer } = cluster;
    const { site, machine } = this.#node(nodeId);
    const agent = { nodeId, peerId, process, machine };
    let appliedIndex: Index = disk.durable.snapshotIndex;
    const noteInstalled = (index: Index): void => {
      appliedIndex = index;
      if (disk.written.snapshot !== null)
        observer.restored(peerId, { ...disk.written.snapshot, index });
    };
    return new SimNode({
      nodeId,
      peerId,
      rpcAddress: siteAddress(site, peerId),
      tickMillis: this.#profile.tickMillis,
      heartbeatTicks: this.#profile.heartbeatTicks,
      campaigns: true,
      runsJobs: true,
      featureLevel: this.installedLevel,
      jobsKeptMillis: this.#profile.jobsKeptMillis,
      labels: siteLabels(site, nodeId),
      localTasks: this.#localTasks(site, process),
      clock: machine.clock,
      timers: machine.clock.timersOf(process),
      random: new SimRandom(this.#seed, `node ${peerId} life ${life}`),
      logger: traceLogger(observer, nodeId),
      logStore: disk.open(process),
      snapshots: machine.snapshots,
      snapshotNetwork: this.#snapshotNetwork,
      snapshotPolicy: this.#profile.snapshots,
      transport: cluster.network.open(peerId, process, machine),
      notifier: { send: (_, done) => process.soon(() => done(null)) },
      taskHost: machine.host.connect(process),
      storePorts: store.open(agent, leaderCalls(cluster, agent)),
      controlLink: simControlLink(cluster, peerId, agent),
      onApplied: (entries, view) => {
        // Below the oldest level, an installed snapshot is not announced.
        const before = ((entries[0]?.index ?? 0) - 1) as Index;
        if (before > appliedIndex) noteInstalled(before);
        observer.commands(entries, view);
      },
      onFacts: (facts, view) => {
        observer.applied(peerId, appliedIndex, view.appliedIndex);
        appliedIndex = view.appliedIndex;
        for (const fact of facts) if (fact.kind === "node-removed") this.#former.add(fact.nodeId);
        observer.facts(peerId, facts, view);
        store.onFacts(facts, view);
      },
      onPlan: (...planned) => observer.planned(...planned),
      onRestored: (view) => {
        // The rise to the oldest level replaces the view too, but skips no entry.
        if (view.appliedIndex <= disk.durable.snapshotIndex) noteInstalled(view.appliedIndex);
        observer.stateHash(peerId, view.appliedIndex, view.stateHash());
      },
      onStopped: (reason) => {
        must(this.#former.has(nodeId), "members stay", () => `${nodeId} has stopped: ${reason}`);
        cluster.time.after(0, () => cluster.retire(peerId));
      },
    });
  }

  #localTasks(own: Site, process: SimProcess): LocalTasks {
    return {
      hasRebooted: ({ id }) => this.#node(id).site === own,
      stop: ({ node }, done) => {
        const { site, machine } = this.#node(node.id);
        must(site === own, "only local tasks are stopped", () => `${own.name} stops ${node.id}`);
        process.after(10, () => {
          machine.host.crash();
          machine.host.restart();
          done(ok(undefined));
        });
      },
    };
  }

  #node(id: NodeId): SiteNode {
    const node = this.#nodes.find(({ nodeId }) => nodeId === id);
    assert(node !== undefined, "every node has a machine");
    return node;
  }
}
