import type { Placement } from "../model/job-spec.ts";
import type { QueuedJob } from "../state/cluster-state.ts";
import type { Demand } from "../state/store/demand.ts";
import type { Capacity } from "./capacity.ts";
import { hasLabel } from "./feasibility.ts";

/** A job and its demand. */
type Candidate = { readonly job: QueuedJob; readonly demand: Demand };

/** Policies that use randomness, if only to break ties, and so are evaluated for each job. */
type ByChance = "random" | "spread";

/** Lower is better; ties go to the smaller node id. */
const SCORES: Readonly<
  Record<Exclude<Placement, ByChance>, (capacity: Capacity, demand: Demand) => number>
> = {
  "least-loaded": (capacity, demand) => loadWith(capacity, demand),
  "round-robin": (capacity) => capacity.turn,
  "capacity-aware": (capacity, demand) => -timesLeft(capacity, demand),
  binpack: (capacity, demand) => -loadWith(capacity, demand),
};

const DRAWN_SCORES: Readonly<Record<ByChance, (capacity: Capacity, job: QueuedJob) => number>> = {
  random: (capacity, job) => drawn(job, capacity),
  // Less than one, so it only breaks ties between nodes with equal job counts.
  spread: (capacity, job) => capacity.node.slots - capacity.freeSlots + drawn(job, capacity),
};

/** A score shared by all jobs with this demand; null if it must be computed per job. */
export function commonScore(
  demand: Demand,
  policy: Placement,
): ((capacity: Capacity) => number) | null {
  const { prefers, placement } = demand.requirements;
  const chosen = placement === "" ? policy : placement;
  if (prefers.length > 0 || chosen === "random" || chosen === "spread") return null;
  return (capacity) => SCORES[chosen](capacity, demand);
}

/** The best of `capacities`, which are in the order of their node ids; undefined when there is none. */
export function bestOf(
  capacities: readonly Capacity[],
  { job, demand }: Candidate,
  policy: Placement,
): Capacity | undefined {
  const { prefers, placement } = demand.requirements;
  const chosen = placement === "" ? policy : placement;
  const score = (capacity: Capacity): number =>
    chosen === "random" || chosen === "spread"
      ? DRAWN_SCORES[chosen](capacity, job)
      : SCORES[chosen](capacity, demand);
  return lowest(preferred(capacities, prefers), score);
}

/** The node closest to having enough capacity for the job, and so the best one to reserve. */
export const closestTo = (capacities: readonly Capacity[], demand: Demand): Capacity | undefined =>
  lowest(capacities, (capacity) => loadWith(capacity, demand));

/** The nodes with the most preferred labels. */
function preferred(
  capacities: readonly Capacity[],
  labels: readonly string[],
): readonly Capacity[] {
  if (labels.length === 0) return capacities;
  const counts = capacities.map(
    ({ node }) => labels.filter((label) => hasLabel(node, label)).length,
  );
  const most = Math.max(...counts);
  return capacities.filter((_, i) => counts[i] === most);
}

/** Utilisation of the node's fullest resource if the job ran there; above 1 it does not fit. */
function loadWith(capacity: Capacity, demand: Demand): number {
  const { node } = capacity;
  return Math.max(
    (node.slots - capacity.freeSlots + 1) / Math.max(1, node.slots),
    (node.cpuMillis - capacity.freeCpuMillis + demand.cpuMillis) / Math.max(1, node.cpuMillis),
    (node.memoryBytes - capacity.freeMemoryBytes + demand.memoryBytes) /
      Math.max(1, node.memoryBytes),
  );
}

/** How many jobs like this one fit on the node. */
const timesLeft = (capacity: Capacity, { cpuMillis, memoryBytes }: Demand): number =>
  Math.min(
    capacity.freeSlots,
    capacity.freeCpuMillis / Math.max(1, cpuMillis),
    capacity.freeMemoryBytes / Math.max(1, memoryBytes),
  );

const HASH_START = 0x811c9dc5;
const HASH_PRIME = 0x01000193;

/** A pseudo-random number from 0 to 1 that is the same on every leader (FNV-1a). */
function drawn({ id, run }: QueuedJob, { node }: Capacity): number {
  let hash = HASH_START;
  const text = `${node.id} ${id}.${run?.attempt ?? 0}`;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), HASH_PRIME);
  return ((hash ^ (hash >>> 15)) >>> 0) / 2 ** 32;
}

function lowest(
  capacities: readonly Capacity[],
  score: (capacity: Capacity) => number,
): Capacity | undefined {
  let best: Capacity | undefined;
  let bestScore = Number.POSITIVE_INFINITY;
  for (const capacity of capacities) {
    const capacityScore = score(capacity);
    if (capacityScore < bestScore) {
      best = capacity;
      bestScore = capacityScore;
    }
  }
  return best;
}
