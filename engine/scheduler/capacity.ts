import type { NodeId } from "../model/ids.ts";
import { memoryPoolId } from "../model/node/machine-id.ts";
import type { ClusterView, Job, NodeRecord } from "../state/cluster-state.ts";
import type { Assignment } from "../state/command.ts";
import { CLUSTER_DEFAULTS, JOB_DEFAULTS } from "../state/defaults/job-defaults.ts";
import { awaitsExemptionEnd } from "../state/nodes/lease-exemption.ts";
import { type Demand, demandOfJob } from "../state/store/demand.ts";
import { MachineChoice } from "./machine-choice.ts";

/** A node's free capacity. Mutable and private to one plan, which reduces it as it assigns jobs. */
export type Capacity = {
  readonly node: NodeRecord;
  readonly isSuspect: boolean;
  readonly isLowOnDisk: boolean;
  readonly awaitsExemptionEnd: boolean;
  /** Infinite, except for a temporary worker with a lifetime. */
  readonly timeLeftMillis: number;
  /** The cluster's own default, or 0. */
  readonly defaultTimeoutMillis: number;
  /** Shared by all nodes. With null, every machine that a job lists suits it. */
  readonly machines: MachineChoice | null;
  freeSlots: number;
  freeCpuMillis: number;
  /** As if the node were alone on its machine. It ranks nodes; `memory` decides what fits. */
  freeMemoryBytes: number;
  readonly memory: MemoryPool;
  oversubscribedCount: number;
  /** Higher than the value of every node whose last job was assigned earlier. */
  turn: number;
  /** A job further ahead in the queue that fits nowhere yet. */
  reservedFor: Job | null;
  /** That job lets nothing else start here. */
  isExclusive: boolean;
  /** What reservations leave to jobs of no schedule. Infinite without one. */
  spareSlots: number;
  spareCpuMillis: number;
};

/** The memory that the nodes of one machine share. */
export type MemoryPool = {
  freeBytes: number;
  spareBytes: number;
  readonly members: Capacity[];
};

export const demandOf = (job: Job): Demand => demandOfJob(job);

/** Every node's capacity after live attempts and pending assignments, ordered by node ID. */
export function capacitiesOf(
  input: {
    readonly view: ClusterView;
    /** Defaults to the time of the last applied entry. */
    readonly now?: number;
    readonly suspects?: ReadonlySet<NodeId>;
    readonly lowOnDisk?: ReadonlySet<NodeId>;
    readonly inFlight?: readonly Assignment[];
  },
  included: Iterable<NodeRecord> = input.view.nodes.values(),
): readonly Capacity[] {
  const { view, suspects, lowOnDisk, inFlight = [], now = view.appliedAt } = input;
  const defaultTimeoutMillis = view.records(JOB_DEFAULTS).get(CLUSTER_DEFAULTS)?.timeoutMillis ?? 0;
  const nodes = [...included].sort((a, b) => (a.id < b.id ? -1 : 1));
  const pools = new Map<string, MemoryPool>();
  const machines: MachineChoice = new MachineChoice(view, () => capacities);
  const capacities = nodes.map((node): Capacity => {
    const held = view.heldOn(node.id);
    const poolId = memoryPoolId(node);
    const memory = pools.get(poolId) ?? {
      freeBytes: node.memoryBytes,
      spareBytes: Number.POSITIVE_INFINITY,
      members: [],
    };
    if (poolId !== "") pools.set(poolId, memory);
    const capacity: Capacity = {
      node,
      isSuspect: suspects?.has(node.id) ?? false,
      isLowOnDisk: lowOnDisk?.has(node.id) ?? false,
      awaitsExemptionEnd: awaitsExemptionEnd(view, node.id),
      timeLeftMillis: node.endsAt === 0 ? Number.POSITIVE_INFINITY : Math.max(0, node.endsAt - now),
      defaultTimeoutMillis,
      machines,
      freeSlots: node.slots - held.slots,
      freeCpuMillis: node.cpuMillis - held.cpuMillis,
      freeMemoryBytes: node.memoryBytes - held.memoryBytes,
      memory,
      oversubscribedCount: held.oversubscribed,
      turn: held.turn,
      reservedFor: null,
      isExclusive: false,
      spareSlots: Number.POSITIVE_INFINITY,
      spareCpuMillis: Number.POSITIVE_INFINITY,
    };
    memory.freeBytes -= held.memoryBytes;
    memory.members.push(capacity);
    return capacity;
  });
  for (const { jobId, nodeId } of inFlight) {
    const capacity = capacities.find(({ node }) => node.id === nodeId);
    const job = view.jobs.get(jobId);
    // Already applied: it is among the live attempts, or was rejected.
    if (capacity !== undefined && job?.state === "pending") take(capacity, demandOf(job));
  }
  return capacities;
}

export function take(capacity: Capacity, demand: Demand): void {
  if (demand.requirements.isOversubscribed) {
    capacity.oversubscribedCount += 1;
    return;
  }
  capacity.freeSlots -= 1;
  capacity.freeCpuMillis -= demand.cpuMillis;
  capacity.freeMemoryBytes -= demand.memoryBytes;
  capacity.memory.freeBytes -= demand.memoryBytes;
  capacity.spareSlots -= 1;
  capacity.spareCpuMillis -= demand.cpuMillis;
  capacity.memory.spareBytes -= demand.memoryBytes;
}
