import type { BlobKeeper } from "../../../engine/blobs/blob-keeper.ts";
import { Executor } from "../../../engine/executor/executor.ts";
import { EXECUTOR_DEFAULTS } from "../../../engine/executor/settings.ts";
import { createLeaderDuties, type LeaderDuties } from "../../../engine/leader/leader-duties.ts";
import { LEADER_DEFAULTS } from "../../../engine/leader/settings.ts";
import type { NodeId, PeerId } from "../../../engine/model/ids.ts";
import type { NodeLabels } from "../../../engine/model/jobs/constraints.ts";
import type { Clock } from "../../../engine/platform/clock.ts";
import type { ControlLink } from "../../../engine/platform/control-link.ts";
import type { LocalTasks } from "../../../engine/platform/local-tasks.ts";
import type { LogStore, StorageError } from "../../../engine/platform/log-store.ts";
import type { Logger } from "../../../engine/platform/logger.ts";
import type { Notifier } from "../../../engine/platform/notifier.ts";
import type { Random } from "../../../engine/platform/random.ts";
import type { TaskHost } from "../../../engine/platform/task-host.ts";
import type { Timers } from "../../../engine/platform/timers.ts";
import type { Transport } from "../../../engine/platform/transport.ts";
import type { Status } from "../../../engine/raft/types.ts";
import { createReplica } from "../../../engine/replica/create-replica.ts";
import type { Applied, Replica, SnapshotPolicy } from "../../../engine/replica/replica.ts";
import type { FakeSnapshotNetwork } from "../../../engine/replica/testing/fake-snapshot-network.ts";
import type { Plan } from "../../../engine/scheduler/plan.ts";
import { awaitedNeed } from "../../../engine/schedules/api/backfill/need-verdicts.ts";
import { planBackfillRun } from "../../../engine/schedules/api/reruns/plan-backfill-run.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import type { Fact } from "../../../engine/state/fact.ts";
import { specOf } from "../../../engine/state/jobs/spec-of.ts";
import {
  MemorySnapshots,
  type SnapshotMemory,
} from "../../../engine/storage/snapshots/memory-snapshots.ts";
import { CLUSTER_ID, httpAddressOf, rpcAddressOf, storeIdOf } from "../bootstrap.ts";
import { NODE_SIZE } from "../checkers/jobs/tasks-fit-their-node.ts";
import { withdrawnFrom, withoutWithdrawnStarts } from "../checkers/jobs/withdrawn-starts.ts";
import type { Driver } from "../cluster.ts";
import { type StorePorts, startNodeData } from "../store/sim-node-data.ts";
import { simResults } from "./sim-results.ts";
import { tenth } from "./tenth.ts";

export const ELECTION_TICKS = 10;

export type SimNodeOptions = {
  readonly nodeId: NodeId;
  readonly peerId: PeerId;
  /** By default, each node has its own host. */
  readonly rpcAddress?: string;
  readonly tickMillis: number;
  readonly heartbeatTicks: number;
  readonly campaigns: boolean;
  readonly runsJobs: boolean;
  /** The feature level of the nl version that this process runs. */
  readonly featureLevel: number;
  readonly jobsKeptMillis: number;
  readonly labels: Readonly<Record<string, string>>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  readonly logStore: LogStore;
  readonly snapshots: SnapshotMemory;
  readonly transport: Transport;
  readonly snapshotNetwork: FakeSnapshotNetwork;
  readonly snapshotPolicy: SnapshotPolicy;
  readonly taskHost: TaskHost;
  readonly storePorts: StorePorts;
  readonly notifier: Notifier;
  readonly localTasks: LocalTasks;
  readonly controlLink: ControlLink;
  readonly onApplied: (entries: readonly Applied[], view: ClusterView) => void;
  readonly onFacts: (facts: readonly Fact[], view: ClusterView) => void;
  readonly onPlan: (plan: Plan, view: ClusterView, suspects: ReadonlySet<NodeId>) => void;
  readonly onRestored: (view: ClusterView) => void;
  /** The process is about to exit: its disk has failed, or (null) it was removed from the cluster. */
  readonly onStopped: (reason: string, error: StorageError | null) => void;
};

/** One life of a node: the same parts as in production, on the simulator's ports. */
export class SimNode implements Driver {
  readonly replica: Replica;
  readonly duties: LeaderDuties;
  /** Null until the node has started. */
  keeper: BlobKeeper | null = null;
  #isStarted = false;
  /** The replica does everything in turns of its own: between them, Raft stays as it is. */
  #hasTurned = false;

  constructor(options: SimNodeOptions) {
    const { nodeId, peerId, clock, timers, random, logger, logStore, transport } = options;
    const { jobsKeptMillis } = options;
    const snapshots = new MemorySnapshots(timers, options.snapshots);
    const snapshotLink = options.snapshotNetwork.open(peerId, timers, snapshots);
    this.replica = createReplica({
      nodeId,
      peerId,
      clusterId: CLUSTER_ID,
      tickMillis: options.tickMillis,
      electionTicks: ELECTION_TICKS,
      heartbeatTicks: options.heartbeatTicks,
      campaigns: options.campaigns,
      maxWaitingProposals: 256,
      commitWaitMillis: 1_000,
      snapshots: options.snapshotPolicy,
      platform: {
        clock,
        random,
        logStore,
        snapshots,
        snapshotLink,
        transport,
        logger,
        timers: this.#observedTimers(timers),
      },
    });
    this.replica.listen({
      onApplied: (entries) => options.onApplied(entries, this.replica.view),
      onFacts: options.onFacts,
      onRestored: options.onRestored,
      onStopped: options.onStopped,
    });
    this.duties = createLeaderDuties({
      nodeId,
      version: VERSION,
      replica: this.replica,
      clock,
      timers: this.#afterStart(timers),
      random,
      logger,
      settings: {
        ...tenth(LEADER_DEFAULTS),
        ...BATCHING,
        ...SHORT_RETENTION,
        temporaryKeptMillis: 6_000,
        jobsKeptMillis,
      },
      leaderLink: { greet: (_node, done) => timers.soon(done) },
      notifier: options.notifier,
      localTasks: options.localTasks,
      onPlanned: (plan) => options.onPlan(plan, this.replica.view, this.suspects()),
      isDiskLow: () => false,
      results: simResults(timers, random),
      planBackfillRun,
      awaitedNeed,
    });
    this.replica.start((started) => {
      if (!started.ok) throw new Error(started.error.detail);
      this.#isStarted = true;
      const data = startNodeData(options, options.storePorts, this.replica);
      this.keeper = data.keeper;
      const bucket = options.storePorts.startBucket(options, this.replica);
      const labels = (): NodeLabels => ({ ...options.labels, ...bucket?.labels });
      createSimExecutor({ ...options, taskHost: data.taskHost }, this.replica, labels).start();
    });
  }

  get isStarted(): boolean {
    return this.#isStarted;
  }

  changedStatus(): Status | null {
    if (!this.#isStarted || !this.#hasTurned) return null;
    this.#hasTurned = false;
    return this.replica.status().raft;
  }

  /** The nodes that this leader has not heard from for too long. */
  suspects(): ReadonlySet<NodeId> {
    const silent = [...this.duties.contacts()].filter(([, { suspect }]) => suspect);
    return new Set(silent.map(([nodeId]) => nodeId));
  }

  /** A real node has no leader duties until its replica has started, so none of their timers fires. */
  #afterStart(timers: Timers): Timers {
    const after: Timers["after"] = (millis, callback) => {
      let cancel = timers.after(millis, () => {
        if (this.#isStarted) callback();
        else cancel = after(millis, callback);
      });
      return () => cancel();
    };
    return { after, soon: (callback) => timers.soon(callback) };
  }

  #observedTimers(timers: Timers): Timers {
    const observed = (callback: () => void) => (): void => {
      this.#hasTurned = true;
      callback();
    };
    return {
      after: (millis, callback) => timers.after(millis, observed(callback)),
      soon: (callback) => timers.soon(observed(callback)),
    };
  }
}

function createSimExecutor(
  options: SimNodeOptions,
  replica: Replica,
  labels: () => NodeLabels,
): Executor {
  const { nodeId, peerId, clock, timers, random, logger, taskHost, controlLink } = options;
  return new Executor({
    nodeId,
    clusterId: CLUSTER_ID,
    registration: {
      ...registrationOf(nodeId, peerId),
      rpcAddress: options.rpcAddress ?? rpcAddressOf(nodeId),
      roles: options.runsJobs ? ["server", "worker"] : ["server"],
      get labels() {
        return labels();
      },
      featureLevel: options.featureLevel,
    },
    feed: {
      get view() {
        return replica.view;
      },
      subscribe: (listener) => replica.listen(listener),
    },
    specOf,
    taskHost: withoutWithdrawnStarts(taskHost, () => withdrawnFrom(replica.view, nodeId)),
    controlLink,
    clock,
    timers,
    random,
    logger,
    stats: () => ({ memoryUsedBytes: 0, cpuUsedMillis: 0 }),
    onOutvoted: () => {
      throw new Error(`${nodeId} has another state than the others`);
    },
    settings: EXECUTOR_SETTINGS,
  });
}

const VERSION = "sim";

export const registrationOf = (nodeId: NodeId, peerId: PeerId) => ({
  peerId,
  storeId: storeIdOf(nodeId),
  rpcAddress: rpcAddressOf(nodeId),
  httpAddress: httpAddressOf(nodeId),
  ...NODE_SIZE,
  memoryBytes: 8 * 2 ** 30,
  version: VERSION,
});

/** Still three heartbeats within a lease, and fewer that show nothing new. */
export const EXECUTOR_SETTINGS = {
  ...tenth(EXECUTOR_DEFAULTS),
  heartbeatMillis: 400,
  pollMillis: 400,
};

/** Tasks and disks are not ten times faster, so at a tenth these would leave the queues empty. */
const BATCHING = { reportBatchMillis: 5, turnoverMillis: 500 };

/** Jobs expire while faults are still active, so that retried submissions meet deleted jobs. */
const SHORT_RETENTION = { endedMillisMin: 1_000, collectMillis: 250 };
