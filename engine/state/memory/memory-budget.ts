import { MEMORY_BUDGET_LEVEL } from "../../model/feature-level.ts";
import type { NodeId } from "../../model/ids.ts";
import { LIMITS } from "../../model/limits.ts";
import { memoryPoolId } from "../../model/node/machine-id.ts";
import type { ClusterView, NodeRecord } from "../cluster-state.ts";
import { number, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/** How large `storedBytes` may become, and the server that decides it (ADR-0225). */
export type MemoryBudget = {
  readonly bytes: number;
  readonly nodeId: NodeId;
  /** That server's share of its machine or cgroup. */
  readonly serverBytes: number;
};

/** The fractions of the budget at which each measure begins. Submissions are rejected at 1. */
export const BUDGET_SHARES = {
  deletedFlows: 0.1,
  removedSchedules: 0.1,
  tombstones: 0.25,
  schedules: 0.75,
  workers: 0.75,
  warning: 0.8,
  deletion: 0.9,
  /** Beyond what submissions and a few scheduled runs can reach. */
  outgrown: 1.1,
  /** Beyond what the longest list of items adds to an admitted array. */
  endangered: 1.3,
} as const;

/** The heap doubles between collections, and a follower holds two states while it loads a snapshot. */
const HEAP_FACTOR = 2.5;
/** The memory that a kernel reports differs a little between boots. */
const TOLERANCE = 0.95;

/** The id of the only record. */
export const CONFIRMED = "cluster";

/** The budget for which the leader may delete jobs. */
export const CONFIRMED_BUDGET = recordKind<{ readonly id: string; readonly bytes: number }>({
  name: "confirmed-budget",
  number: 140,
  level: MEMORY_BUDGET_LEVEL,
  deletion: "never",
  // The servers of a restored cluster may be smaller.
  isRestored: false,
  fields: { id: word(), bytes: number() },
});

const budgets = new WeakMap<readonly NodeRecord[], MemoryBudget | null>();

/** Null while no server has reported its memory. */
export const memoryBudget = ({ servers }: ClusterView): MemoryBudget | null =>
  budgets.getOrInsertComputed(servers, smallestBudget);

export const confirmedBytes = (view: ClusterView): number | undefined =>
  view.records(CONFIRMED_BUDGET).get(CONFIRMED)?.bytes;

/**
 * Whether the leader may delete jobs to stay within this budget. Only growth may cause a deletion,
 * and never an upgrade or a change of the servers, because that may be a mistake.
 *
 * Example: three servers of 8 GiB store 900 MiB, and one of 512 MiB joins. Nothing is deleted until
 * an operator confirms the new budget of 128 MiB. If she removes that server instead, all jobs stay.
 */
export const isConfirmed = (view: ClusterView, { bytes }: MemoryBudget): boolean =>
  bytes >= TOLERANCE * (confirmedBytes(view) ?? Infinity);

/** How much must be deleted. Zero or less if nothing. */
export const excessBytes = (view: ClusterView, { bytes }: MemoryBudget): number =>
  view.storedBytes - BUDGET_SHARES.deletion * bytes;

function smallestBudget(servers: readonly NodeRecord[]): MemoryBudget | null {
  const known = servers.filter(({ memoryBytes }) => memoryBytes > 0);
  const pools = Map.groupBy(known, (server) => memoryPoolId(server) || server.id);
  const [smallest] = [...pools.values()]
    .flatMap((pool) =>
      pool.map(({ id, memoryBytes }) => ({ nodeId: id, serverBytes: memoryBytes / pool.length })),
    )
    .sort((a, b) => a.serverBytes - b.serverBytes);
  if (smallest === undefined) return null;
  const bytes = Math.floor((smallest.serverBytes - LIMITS.reservedMemoryBytes) / HEAP_FACTOR);
  return { ...smallest, bytes: Math.max(bytes, LIMITS.smallestBudgetBytes) };
}
