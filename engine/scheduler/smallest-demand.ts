import type { QueuedJob } from "../state/cluster-state.ts";
import type { ReadyKinds } from "../state/store/pending-queue.ts";
import type { Least } from "../state/store/waiting-kinds.ts";
import type { Capacity } from "./capacity.ts";

/** No ready job needs less. `isScheduled`: some may use what reservations withhold from others. */
export type Smallest = Omit<Least, "requirements">;

/** Fits on every node that has a free slot. */
export const ANY_SIZE: Smallest = {
  cpuMillis: Number.NEGATIVE_INFINITY,
  memoryBytes: Number.NEGATIVE_INFINITY,
  isScheduled: true,
};

/** Keeps a plan cheap when every job has other requirements. */
const READ_MAX = 1_024;

/** Returns `ANY_SIZE` if `mustVisit` accepts a ready job. */
export function smallestOf(
  { due, rows }: ReadyKinds<QueuedJob>,
  mustVisit: (least: Least) => boolean,
): Smallest {
  const all: Least[] = due.map(({ demand, first }) => ({
    ...demand,
    isScheduled: first.scheduled !== null,
  }));
  for (let row = rows.next(); !row.done && all.length <= READ_MAX; row = rows.next())
    all.push(...row.value.least);
  if (all.length > READ_MAX || all.some(mustVisit)) return ANY_SIZE;
  return {
    cpuMillis: Math.min(...all.map(({ cpuMillis }) => cpuMillis)),
    memoryBytes: Math.min(...all.map(({ memoryBytes }) => memoryBytes)),
    isScheduled: all.some(({ isScheduled }) => isScheduled),
  };
}

/** Once this is false for every node, further reservations cannot change what a plan starts. */
export function fitsSmallest(capacity: Capacity, smallest: Smallest): boolean {
  const { freeSlots, freeCpuMillis, spareSlots, spareCpuMillis, memory } = capacity;
  const { cpuMillis, memoryBytes, isScheduled } = smallest;
  const isFree = freeSlots > 0 && freeCpuMillis >= cpuMillis && memory.freeBytes >= memoryBytes;
  const isSpare = spareSlots > 0 && spareCpuMillis >= cpuMillis && memory.spareBytes >= memoryBytes;
  return !capacity.isExclusive && isFree && (isScheduled || isSpare);
}
