import { assert } from "../../../engine/lib/assert.ts";
import { FEATURE_LEVEL } from "../../../engine/model/feature-level.ts";
import type { Index, NodeId, PeerId } from "../../../engine/model/ids.ts";
import type { HostLink } from "../../../engine/platform/host-link.ts";
import { FakeSnapshotNetwork } from "../../../engine/replica/testing/fake-snapshot-network.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import type { Fact } from "../../../engine/state/fact.ts";
import { RESERVATION } from "../../../engine/state/resources/reservation.ts";
import { bootstrapBytes } from "../bootstrap.ts";
import { startBrokenJobs } from "../broken/broken-jobs.ts";
import { type Member, must } from "../checker.ts";
import { unfinishedBackfill } from "../checkers/jobs/backfills-run-once.ts";
import { whatStays } from "../checkers/jobs/jobs-end.ts";
import { SimCluster } from "../cluster.ts";
import { SharedMachine } from "../lease/shared-machine.ts";
import { startMixedJobs } from "../mixed/mixed-jobs.ts";
import { Nemesis } from "../nemesis.ts";
import type { Observer } from "../observer.ts";
import { ClusterPauses } from "../pauses/cluster-pauses.ts";
import { Quorums } from "../quorums.ts";
import { recoveryLimit } from "../recovery-time.ts";
import type { Limits, RunReport, Trace, World } from "../run.ts";
import { SimStore } from "../store/sim-store.ts";
import { TemporaryWorkers } from "../temporary/temporary-workers.ts";
import { SimNetwork } from "../world/network.ts";
import { EPOCH_MILLIS, type SimProcess } from "../world/sim-process.ts";
import { SimRandom } from "../world/sim-random.ts";
import { VirtualTime } from "../world/virtual-time.ts";
import { AlertReceiver } from "./alert-receiver.ts";
import { Machine } from "./machine.ts";
import { CLOCK_JUMP_MILLIS_MAX, nodeFaults } from "./node-faults.ts";
import { createNodeObserver, traceLogger } from "./node-observer.ts";
import { NodeOperator } from "./node-operator.ts";
import { type NodeProfile, nodeProfile, type ScheduleWorkload } from "./node-profile.ts";
import { QueueFaults } from "./queue-faults.ts";
import { gpuLabelsOf } from "./resource-workload.ts";
import { longArray } from "./short-jobs.ts";
import { leaderCalls, simControlLink } from "./sim-control-link.ts";
import { simHostLink } from "./sim-host-link.ts";
import { SimNode } from "./sim-node.ts";
import { SimWorker, type TemporaryParts, workerIds } from "./sim-worker.ts";
import { isKnown, Workload } from "./workload.ts";

const FAULTY_MILLIS = 8_000;
const RECOVERY_MILLIS_MIN = 2_000;
const STEP_MILLIS = 250;
const RAISE_MILLIS = 700;
const READ_MILLIS_MAX = 2_000;
/** Of the time that most clocks show, which are a little off themselves. */
const LOG_AHEAD_MILLIS_MAX = 10_000 + CLOCK_JUMP_MILLIS_MAX + 1_000;

/** Whole nodes with real parts, on machines with tasks, under clients and a nemesis. */
export class NodeSimulation implements World {
  readonly #seed: number;
  readonly #time = new VirtualTime();
  readonly #profile: NodeProfile;
  readonly observer: Observer;
  readonly #cluster: SimCluster<SimNode>;
  readonly #machines: Machine[];
  readonly #operator: NodeOperator | null;
  readonly #quorums: Quorums;
  readonly #snapshotNetwork: FakeSnapshotNetwork;
  readonly #workload: Workload;
  readonly #store: SimStore;
  readonly #workers: readonly SimWorker[];
  readonly #temporary: TemporaryWorkers | null;
  readonly #queueFaults: QueueFaults;
  readonly #alerts: AlertReceiver;
  readonly #shared: SharedMachine;
  #schedules: ScheduleWorkload | null = null;
  #pauses: ClusterPauses | null = null;
  readonly #nemesis: Nemesis;
  readonly #stopFaults: () => void;
  readonly #onHalted: (peer: PeerId) => void;
  readonly #faultyMillis: number;
  readonly #applied = new Map<PeerId, Index>();
  /** Nodes that have left, as soon as one node has applied that. */
  readonly #former = new Set<NodeId>();

  constructor(seed: number, trace: Trace, limits: Limits, drawProfile = nodeProfile) {
    this.#seed = seed;
    this.#profile = drawProfile(new SimRandom(seed, "profile"));
    const { faultyMillis = FAULTY_MILLIS } = this.#profile;
    this.#faultyMillis = Math.min(faultyMillis, limits.untilMillis ?? faultyMillis);
    this.observer = createNodeObserver(this.#profile, { seed, time: this.#time, trace });
    this.#alerts = new AlertReceiver(this.#time, new SimRandom(seed, "alerts"));
    const bootstrap = bootstrapBytes(this.#profile.nodeCount, this.#profile.featureLevel);
    this.#machines = this.observer.members.map((member) => this.#machine(member, bootstrap));
    this.#cluster = new SimCluster({
      time: this.#time,
      observer: this.observer,
      network: new SimNetwork({
        time: this.#time,
        random: new SimRandom(seed, "network"),
        profile: this.#profile.network,
        onSend: (message) => this.observer.sent(message),
        count: (what) => this.observer.met(what),
      }),
      boot: (member, process) => this.#boot(member, process),
    });
    this.#shared = new SharedMachine({
      cluster: this.#cluster,
      profile: this.#profile,
      servers: this.#machines,
      workers: () => this.#workers,
      random: new SimRandom(seed, "shared machine"),
    });
    this.#snapshotNetwork = this.#snapshots(new SimRandom(seed, "snapshots"));
    this.#workload = new Workload(this.#cluster, new SimRandom(seed, "workload"));
    this.#store = new SimStore(this.#cluster, new SimRandom(seed, "store"), this.#profile);
    this.#workers = this.#createWorkers(new SimRandom(seed, "worker"));
    this.#temporary = this.#createTemporaryWorkers(new SimRandom(seed, "temporary"));
    this.#queueFaults = new QueueFaults({
      cluster: this.#cluster,
      machines: this.#machines,
      workers: this.#workers,
      workload: this.#workload,
      random: new SimRandom(seed, "queues"),
    });
    this.#quorums = new Quorums(this.#cluster);
    this.#operator = this.#operatorOf(new SimRandom(seed, "operator"));
    const random = new SimRandom(seed, "nemesis");
    const { act, stopFaults, onHalted } = nodeFaults({
      cluster: this.#cluster,
      machines: this.#machines,
      random,
      operator: this.#operator,
    });
    this.#stopFaults = stopFaults;
    this.#onHalted = onHalted;
    this.#nemesis = new Nemesis({
      cluster: this.#cluster,
      random,
      limits,
      menu: this.#profile.theme.menu,
      menuShare: this.#profile.theme.menuShare,
      firstFaultMillis: this.#profile.theme.firstFaultMillis,
      pauseMillisMax: this.#profile.faultPauseMillisMax,
      longOutageChance: 0.35,
      longOutageMillis: this.#profile.theme.longOutageMillis ?? [2_900, 4_800],
      // A majority of damaged disks waits for its operator, and rightly so.
      canLose: (victims) => this.#quorums.canLose(victims, this.#operator?.leaving),
      act,
    });
  }

  get now(): number {
    return this.#time.now;
  }

  /** Faults, then calm in which every job must end and every node must agree. */
  run(): RunReport {
    for (const peer of this.#cluster.peers) this.#cluster.start(peer);
    for (const worker of this.#workers) worker.start();
    this.#startWorkload();
    if (this.#profile.hasPauses)
      this.#pauses = new ClusterPauses(this.#cluster, new SimRandom(this.#seed, "pauses"));
    this.#operator?.start();
    this.#nemesis.start();
    this.#shared.start();
    if (this.#profile.isUpgraded) this.#raiseLater();
    this.#time.runUntil(this.#faultyMillis);
    this.#nemesis.stop();
    this.#queueFaults.stop();
    this.#store.stop();
    for (const worker of this.#workers) worker.stopFaults();
    this.#stopFaults();
    this.#workload.stop();
    this.#schedules?.stop();
    this.#pauses?.stop();
    this.#operator?.stop();
    this.#time.runUntil(this.#faultyMillis + RECOVERY_MILLIS_MIN);
    const recoveryMillis = recoveryLimit(this.#profile, () => this.#views());
    while (this.#unmetCondition() !== "" && this.now < this.#faultyMillis + recoveryMillis()) {
      this.#time.runUntil(this.#time.now + STEP_MILLIS);
    }
    must(this.#unmetCondition() === "", "liveness", () => `after calm ${this.#unmetCondition()}`);
    this.#mustKnowEveryJob();
    this.#mustAnswerReads();
    const { coverage, hash } = this.observer;
    return { seed: this.#seed, hash, millis: this.#time.now, coverage };
  }

  #startWorkload(): void {
    const { jobCount: count, relatedShare, isAboutQueues, schedules } = this.#profile;
    const workload = this.#workload;
    const jobs = { ...this.#profile.theme.jobs, count, relatedShare };
    const { submitMillis = FAULTY_MILLIS - 1_000 } = this.#profile.theme;
    workload.start({ jobs, withinMillis: submitMillis });
    if (this.#profile.machines !== undefined) return;
    if (this.#profile.hasBrokenNode) {
      startBrokenJobs(workload);
      return;
    }
    if (schedules) {
      const random = new SimRandom(this.#seed, "triggers");
      this.#schedules = new schedules(this.#cluster, random, this.#machines, this.#alerts);
      this.#schedules.start();
      return;
    }
    if (this.#temporary !== null) {
      const workerCount = this.#profile.temporaryWorkerCount ?? 0;
      this.#temporary.start(workerCount, this.#faultyMillis - 1_000, this.#workers);
      this.#store.start(workload);
      return;
    }
    if (this.#profile.isAboutData) {
      this.#store.startUsersAndFaults(workload, this.#workers);
      return;
    }
    if (this.#profile.hasOnlyPlainJobs) return;
    workload.setResources();
    if (isAboutQueues) {
      workload.shortJobs(longArray, 1_000);
      workload.shortJobs(longArray);
      workload.shortJobs();
      return;
    }
    startMixedJobs(workload, { cluster: this.#cluster, seed: this.#seed, jobs });
    this.#store.start(workload);
  }

  /** The link for snapshots: slower than the Raft stream, chunked, and subject to partitions. */
  #snapshots(random: SimRandom): FakeSnapshotNetwork {
    const { network } = this.#cluster;
    return new FakeSnapshotNetwork({
      chunkBytes: 500,
      delayMillis: () => random.between(1, 30),
      stallMillis: 500,
      isReachable: (from, to) => !network.isCut(from, to),
    });
  }

  #operatorOf(random: SimRandom): NodeOperator | null {
    const { changeMillisMax } = this.#profile;
    if (changeMillisMax === null) return null;
    return new NodeOperator({
      cluster: this.#cluster,
      quorums: this.#quorums,
      random,
      changeMillisMax,
      featureLevel: this.#newestLevel,
      addMachine: () => this.#addMachine(),
    });
  }

  #createWorkers(random: SimRandom): readonly SimWorker[] {
    const length = this.#profile.workerCount;
    return Array.from({ length }, (_, index) => this.#worker(workerIds(index), random));
  }

  #createTemporaryWorkers(random: SimRandom): TemporaryWorkers | null {
    if (this.#profile.temporaryWorkerCount === undefined) return null;
    return new TemporaryWorkers({
      cluster: this.#cluster,
      workload: this.#workload,
      random,
      createWorker: (ids, temporary) => this.#worker(ids, random, temporary),
    });
  }

  #worker(ids: Pick<Member, "nodeId" | "peerId">, random: SimRandom, temporary?: TemporaryParts) {
    const [cluster, store] = [this.#cluster, this.#store];
    const [machine, logger] = [this.#machine(ids, null), traceLogger(this.observer, ids.nodeId)];
    const parts = { machine, logger, labels: this.#shared.labels(ids.nodeId), temporary };
    return new SimWorker({ cluster, peerId: ids.peerId, store, random, ...parts });
  }

  #addMachine(): PeerId {
    const member = this.observer.addMember(null);
    this.#machines.push(this.#machine(member, null));
    this.#cluster.addMember(member);
    return member.peerId;
  }

  #machine(
    { nodeId, peerId }: Pick<Member, "nodeId" | "peerId">,
    bootstrap: Uint8Array | null,
  ): Machine {
    const random = new SimRandom(this.#seed, `host ${nodeId}`);
    const link: HostLink = {
      holdTasks: (...args) => simHostLink(this.#cluster, peerId, random).holdTasks(...args),
    };
    return new Machine({
      nodeId,
      bootstrap,
      link: this.#profile.hasLeaseProxies ? link : null,
      time: this.#time,
      random: new SimRandom(this.#seed, `machine ${nodeId}`),
      unpack: (request) => this.#store.unpack(nodeId, request),
      onForgotten: (task) => this.#store.onForgotten(task),
      onStarted: (task) => this.observer.taskStarted(task),
      onEnded: (task) => this.observer.taskEnded(task),
    });
  }

  #boot(member: Member, process: SimProcess): SimNode {
    const { nodeId, peerId, life, disk } = member;
    const machine = this.#machines[peerId - 1];
    assert(machine !== undefined, "every node has a machine");
    this.#applied.set(peerId, disk.durable.snapshotIndex);
    const site = { nodeId, peerId, process, machine };
    return new SimNode({
      nodeId,
      peerId,
      tickMillis: this.#profile.tickMillis,
      heartbeatTicks: this.#profile.heartbeatTicks,
      campaigns: peerId !== this.#profile.reluctant,
      runsJobs: this.#profile.serversRunJobs,
      featureLevel: this.#levelOf(peerId, life),
      jobsKeptMillis: this.#profile.jobsKeptMillis,
      labels: { ...gpuLabelsOf(nodeId, life), ...this.#shared.labels(nodeId) },
      localTasks: this.#shared.localTasks(nodeId, process),
      clock: machine.clock,
      timers: machine.clock.timersOf(process),
      random: new SimRandom(this.#seed, `node ${peerId} life ${life}`),
      logger: traceLogger(this.observer, nodeId),
      logStore: disk.open(process),
      snapshots: machine.snapshots,
      snapshotNetwork: this.#snapshotNetwork,
      snapshotPolicy: this.#profile.snapshots,
      transport: this.#cluster.network.open(peerId, process, machine),
      notifier: this.#alerts.notifier(machine.clock.timersOf(process)),
      taskHost: machine.host.connect(process),
      storePorts: this.#store.open(site, leaderCalls(this.#cluster, site)),
      controlLink: simControlLink(this.#cluster, peerId, { process, machine }),
      onFacts: (facts, view) => this.#onFacts(peerId, facts, view),
      onApplied: (entries, view) => this.observer.commands(entries, view),
      onPlan: (...planned) => this.observer.planned(...planned),
      onRestored: (view) => this.#onRestored(member, view),
      onStopped: (reason, error) => {
        if (error === null) this.#dismiss(member, reason);
        else this.#onHalted(peerId);
      },
    });
  }

  /** The node was notified of its removal, which must happen only to a former member. */
  #dismiss({ nodeId, peerId }: Member, reason: string): void {
    must(this.#former.has(nodeId), "members stay", () => `${nodeId} has stopped: ${reason}`);
    this.observer.coverage.expulsions += 1;
    this.#time.after(0, () => this.#cluster.retire(peerId));
  }

  /** The level that a new or restarted node supports. */
  get #newestLevel(): number {
    return this.#profile.isUpgraded ? FEATURE_LEVEL : this.#profile.featureLevel;
  }

  /** In a rolling upgrade, a node that restarts reports the newer version. */
  #levelOf(peer: PeerId, life: number): number {
    const isNewer = life > 1 || peer > this.#profile.nodeCount;
    return isNewer ? this.#newestLevel : this.#profile.featureLevel;
  }

  /** Proposes the next feature level, which not every node supports. */
  #raiseLater(): void {
    this.#time.after(RAISE_MILLIS, () => {
      const body = { kind: "raise-feature-level", featureLevel: FEATURE_LEVEL } as const;
      const leader = this.#cluster.leader();
      if (leader !== null) {
        this.#cluster.within(leader, ({ replica }) => {
          replica.propose({ principal: "user/sim:admin", body }, (applied) => {
            const isRejected = applied.ok && applied.value.outcomes[0]?.kind === "refused";
            if (isRejected) this.observer.coverage.rejectedRaises += 1;
          });
        });
      }
      this.#raiseLater();
    });
  }

  #onFacts(peer: PeerId, facts: readonly Fact[], view: ClusterView): void {
    this.observer.applied(peer, this.#applied.get(peer) ?? (0 as Index), view.appliedIndex);
    this.#applied.set(peer, view.appliedIndex);
    for (const fact of facts) if (fact.kind === "node-removed") this.#onRemoved(fact.nodeId);
    this.observer.facts(peer, facts, view);
    this.#alerts.onFacts(facts, view);
    this.#temporary?.onFacts(facts, view);
    this.#shared.onFacts(facts, view);
    this.#schedules?.onFacts(facts, view);
    this.#pauses?.onFacts(facts, view);
    this.#store.onFacts(facts, view);
    this.#queueFaults.onApplied(view);
    const aheadMillis = view.appliedAt - EPOCH_MILLIS - this.#time.now;
    must(aheadMillis <= LOG_AHEAD_MILLIS_MAX, "the log keeps the time of most", () => {
      return `index ${view.appliedIndex} is stamped ${aheadMillis} ms ahead`;
    });
  }

  #onRemoved(nodeId: NodeId): void {
    this.#former.add(nodeId);
    const worker = this.#workers.find(({ machine }) => machine.nodeId === nodeId);
    if (worker !== undefined) this.#time.soon(() => worker.retire());
  }

  #onRestored({ peerId, disk }: Member, view: ClusterView): void {
    const { snapshot } = disk.written;
    this.#applied.set(peerId, view.appliedIndex);
    if (snapshot !== null) this.observer.restored(peerId, snapshot);
    this.observer.stateHash(peerId, view.appliedIndex, view.stateHash());
  }

  /** Empty when every job is finished, its tasks have stopped, and all nodes agree. */
  #unmetCondition(): string {
    const views = this.#views();
    const first = views[0];
    if (first === undefined || views.length < this.#cluster.peers.length) return "a node is down";
    const stray = this.#cluster.peers.find((peer) => this.#former.has(`n${peer}` as NodeId));
    if (stray !== undefined) return `n${stray} does not know that it was removed`;
    const change = this.#unmetMemberCondition(first);
    if (change !== "") return change;
    if (this.#workload.unanswered > 0) return `${this.#workload.unanswered} calls have no answer`;
    const open =
      whatStays(first) ||
      unfinishedBackfill(first) ||
      (this.#schedules ?? this.#alerts).unmetCondition(first);
    if (open !== "") return open;
    const machines = [...this.#machines, ...this.#workers.map(({ machine }) => machine)];
    const running = machines.find(({ host }) => host.runningCount > 0);
    if (running !== undefined) return `${running.nodeId} still runs a task`;
    const [held] = first.records(RESERVATION).keys();
    if (held !== undefined) return `${held} still holds units`;
    const behind = views.find((view) => view.stateHash() !== first.stateHash());
    return behind === undefined ? this.#store.unmetCondition(first) : "nodes disagree";
  }

  #unmetMemberCondition(view: ClusterView): string {
    return (this.#operator ?? this.#temporary)?.unmetCondition(view) ?? "";
  }

  #mustKnowEveryJob(): void {
    for (const view of this.#views()) {
      for (const jobId of this.#workload.acked) {
        must(isKnown(view, jobId), "acked jobs are kept", () => `${jobId} is lost`);
      }
    }
  }

  /** Reads once from every node. No fault remains that could excuse an error. */
  #mustAnswerReads(): void {
    const unanswered = new Set(this.#cluster.peers);
    for (const peer of this.#cluster.peers) {
      this.#cluster.within(peer, ({ replica }) => {
        replica.readBarrier((read) => {
          if (read.ok) unanswered.delete(peer);
        });
      });
    }
    const end = this.#time.now + READ_MILLIS_MAX;
    while (unanswered.size > 0 && this.#time.now < end) this.#time.runUntil(this.#time.now + 20);
    must(unanswered.size === 0, "liveness", () => `a read at n${[...unanswered]} fails`);
  }

  #views(): readonly ClusterView[] {
    return this.#cluster.peers.flatMap((peer) => {
      const node = this.#cluster.driver(peer);
      return node?.isStarted ? [node.replica.view] : [];
    });
  }
}
