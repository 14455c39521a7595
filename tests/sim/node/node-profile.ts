import { FEATURE_LEVEL, OLDEST_LEVEL } from "../../../engine/model/feature-level.ts";
import type { SnapshotPolicy } from "../../../engine/replica/replica.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import type { Fact } from "../../../engine/state/fact.ts";
import type { SimCluster } from "../cluster.ts";
import {
  type CoreProfile,
  diskProfile,
  HEARTBEAT_TICKS,
  networkProfile,
} from "../core/core-profile.ts";
import type { Fault } from "../fault.ts";
import type { SimRandom } from "../world/sim-random.ts";
import type { AlertReceiver } from "./alert-receiver.ts";
import type { Machine } from "./machine.ts";
import type { SimNode } from "./sim-node.ts";
import type { JobMix } from "./workload.ts";

/** Creates schedules, and checks their runs. */
export interface ScheduleWorkload {
  start(): void;
  stop(): void;
  onFacts(facts: readonly Fact[], view: ClusterView): void;
  /** Empty once its work is done. */
  unmetCondition(view: ClusterView): string;
}

/** The theme of a seed: its faults, their rate, and its jobs. */
type Theme = {
  readonly menu: readonly Fault[];
  /** Share of the menu that a seed enables. */
  readonly menuShare: number;
  readonly ticksMillis: readonly number[];
  readonly firstFaultMillis: readonly [number, number];
  /** All jobs are submitted within this time. */
  readonly submitMillis?: number;
  readonly longOutageMillis?: readonly [number, number];
  readonly jobs: Omit<JobMix, "count" | "relatedShare">;
};

export type NodeProfile = Pick<CoreProfile, "disk" | "network"> & {
  readonly snapshots: SnapshotPolicy;
  readonly theme: Theme;
  /** Of all nodes when they begin. */
  readonly featureLevel: number;
  /** Versions are mixed: all but one node come back as newer ones. */
  readonly isUpgraded: boolean;
  /** Only separate jobs without data, so that the faults of Raft and of leases meet many of them. */
  readonly hasOnlyPlainJobs?: boolean;
  readonly nodeCount: number;
  readonly tickMillis: number;
  readonly heartbeatTicks: number;
  /** The peer that never campaigns; usually none. */
  readonly reluctant: number;
  readonly jobCount: number;
  readonly relatedShare: number;
  readonly faultPauseMillisMax: number;
  /** How long the operator waits between two changes of the members; null = none are made. */
  readonly changeMillisMax: number | null;
  /** Task hosts speak for agents that are away; those of older versions do not. */
  readonly hasLeaseProxies: boolean;
  readonly workerCount: number;
  /** Workers that come and go during the faults. Their jobs replace most others. */
  readonly temporaryWorkerCount?: number;
  /** Replaces the usual duration of the faults. */
  readonly faultyMillis?: number;
  /** False: all jobs run on worker nodes. */
  readonly serversRunJobs: boolean;
  /** Short jobs replace most others, which would keep them from being assigned ahead. */
  readonly isAboutQueues: boolean;
  /** Users and faults of the data store replace most others. */
  readonly isAboutData: boolean;
  readonly hasBucket: boolean;
  /** Replaces the limits from which each node draws that of its store. */
  readonly storeLimitsBytes?: readonly number[];
  /** The `machines` layer: it runs its own schedules, and damages no copy, which nl cannot predict. */
  readonly isAboutMachines?: boolean;
  /** Jobs that fail on one node replace most others. */
  readonly hasBrokenNode?: boolean;
  /** Replaces the usual schedule and its checker. */
  readonly schedules?: new (
    cluster: SimCluster<SimNode>,
    random: SimRandom,
    machines: readonly Machine[],
    alerts: AlertReceiver,
  ) => ScheduleWorkload;
  /** An operator pauses and resumes the cluster. */
  readonly hasPauses?: boolean;
  readonly jobsKeptMillis: number;
  /**
   * Whether the first nodes share a machine, which `growing` adds others to and `asleep` only
   * pauses. If absent, nodes do not know their machines.
   */
  readonly machines?: "separate" | "one" | "growing" | "asleep";
};

const EVERYTHING: Theme = {
  menu: [
    ...(["kill", "power", "die-mid-turn", "freeze", "isolate", "split", "one-way"] as const),
    ...(["stall", "transfer", "power-all", "damage", "kill-host", "drain", "jump-clock"] as const),
    ...(["lose-node", "flap", "bridge", "slow-link", "freeze-long", "storm"] as const),
    ...(["disk-error", "disk-full", "damage-minority", "wipe", "delay-reports"] as const),
  ],
  menuShare: 0.5,
  ticksMillis: [50, 100, 100, 100],
  firstFaultMillis: [50, 1_500],
  jobs: { longShare: 0.35, veryLongShare: 0, stubbornShare: 0.2, gracesMillis: [50, 200, 1_000] },
};

/** Nodes that are marked lost while their tasks keep running, to test fencing. */
const LOSSES: Theme = {
  menu: [
    ...(["lose-node", "lose-node", "lose-node", "lose-leader"] as const),
    ...(["kill", "kill", "isolate", "freeze"] as const),
  ],
  menuShare: 1,
  ticksMillis: [50, 100, 200],
  firstFaultMillis: [50, 1_500],
  jobs: { longShare: 0.8, veryLongShare: 0.4, stubbornShare: 0.8, gracesMillis: [200, 1_000] },
};

/** Slow elections and a partitioned leader with tasks, which must not renew its own lease. */
const DEPOSED: Theme = {
  menu: ["lose-leader", "lose-leader", "kill"],
  menuShare: 1,
  ticksMillis: [200],
  firstFaultMillis: [1_900, 2_400],
  jobs: { longShare: 0.8, veryLongShare: 0.6, stubbornShare: 0.8, gracesMillis: [1_000] },
};

/** Few faults at random times, so that queues fill. `QueueFaults` then aims at them. */
const QUEUES: Theme = {
  ...EVERYTHING,
  menuShare: 0.3,
  firstFaultMillis: [1_000, 6_000],
};

/** Few faults, so that much data is stored. `DataFaults` then aims at its holders. */
const DATA: Theme = {
  ...EVERYTHING,
  menu: [
    ...(["kill", "power", "die-mid-turn", "freeze", "isolate", "one-way"] as const),
    ...(["transfer", "kill-host", "lose-node", "wipe"] as const),
  ],
  ticksMillis: [50, 100],
  firstFaultMillis: [1_500, 6_000],
};

/** Of the seeds that would otherwise have only plain jobs. */
const QUEUES_CHANCE = 0.25;

/** So many jobs more come where some of them are flows and arrays. */
const RELATED_EXTRA = 8;

/** Every seed is another world; mostly three nodes, with which most clusters run. */
export function nodeProfile(random: SimRandom): NodeProfile {
  const theme = random.pick(DOZEN);
  const profile = {
    theme,
    nodeCount: random.chance(0.1) ? 5 : 3,
    tickMillis: random.pick(theme.ticksMillis),
    heartbeatTicks: random.pick(HEARTBEAT_TICKS),
    reluctant: random.pick([0, 0, 0, 1]),
    disk: diskProfile(random),
    network: networkProfile(random),
    snapshots: {
      entries: random.pick([100_000, 60, 25, 25]),
      logBytes: 2 ** 26,
      keepEntries: random.pick([0, 5, 5, 50]),
      recordsPerSlice: random.pick([4, 16, 64]),
    },
    isUpgraded: random.chance(0.3),
    jobCount: 22 + random.below(4),
    faultPauseMillisMax: random.pick([700, 1_200, 2_000]),
    changeMillisMax: random.pick([null, null, 600, 1_500]),
    hasLeaseProxies: random.chance(0.6),
  };
  // Of the oldest level there is an upgrade to see, of the newest all that jobs can do.
  const isNewest = !profile.isUpgraded && random.chance(0.6);
  const first = {
    ...profile,
    featureLevel: OLDEST_LEVEL,
    relatedShare: 0,
    workerCount: 0,
    serversRunJobs: true,
    isAboutQueues: false,
    isAboutData: false,
    hasBucket: false,
    jobsKeptMillis: 2_000,
  };
  const newest = { ...first, featureLevel: FEATURE_LEVEL, isUpgraded: false };
  if (isNewest) {
    const jobCount = profile.jobCount - RELATED_EXTRA;
    return { ...newest, jobCount, relatedShare: 0.4, workerCount: random.chance(0.25) ? 1 : 0 };
  }
  if (!random.chance(QUEUES_CHANCE)) return { ...first, hasOnlyPlainJobs: true };
  const workerCount = random.chance(0.5) ? 1 : 0;
  const serversRunJobs = workerCount === 0 || random.chance(0.4);
  return {
    ...newest,
    theme: QUEUES,
    jobCount: 3,
    workerCount,
    serversRunJobs,
    isAboutQueues: true,
  };
}

/** The worlds of the `store` layer. In some, jobs do not expire, so that the stores fill up. */
export function storeProfile(random: SimRandom): NodeProfile {
  return {
    ...nodeProfile(random),
    theme: DATA,
    tickMillis: random.pick(DATA.ticksMillis),
    featureLevel: FEATURE_LEVEL,
    isUpgraded: false,
    jobCount: 0,
    relatedShare: 0,
    faultPauseMillisMax: random.pick([2_000, 5_000]),
    changeMillisMax: random.pick([null, null, 1_500]),
    workerCount: random.pick([0, 2, 2, 3]),
    serversRunJobs: true,
    isAboutQueues: false,
    isAboutData: true,
    jobsKeptMillis: random.pick([2_000, 4_000, 600_000]),
  };
}

/** The worlds of the `bucket` layer: those of `store`, with object storage. */
export const bucketProfile = (random: SimRandom): NodeProfile => ({
  ...storeProfile(random),
  hasBucket: true,
});

/** How often each theme comes, in twelve seeds. */
const DOZEN: readonly Theme[] = [
  ...Array.from({ length: 7 }, () => EVERYTHING),
  ...Array.from({ length: 4 }, () => LOSSES),
  DEPOSED,
];
