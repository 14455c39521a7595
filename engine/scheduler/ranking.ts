import type { Placement } from "../lib/job-spec.ts";
import type { QueuedJob } from "../state/cluster-state.ts";
import type { Demand } from "../state/demand.ts";
import { hasLabel } from "./feasibility.ts";
import type { Room } from "./room.ts";

/** A job and its demand. */
type Candidate = { readonly job: QueuedJob; readonly demand: Demand };

/** Policies that use randomness, if only to break ties, and so are evaluated for each job. */
type ByChance = "random" | "spread";

/** Lower is better; ties go to the smaller node id. */
const SCORES: Readonly<
  Record<Exclude<Placement, ByChance>, (room: Room, demand: Demand) => number>
> = {
  "least-loaded": (room, demand) => loadWith(room, demand),
  "round-robin": (room) => room.turn,
  "capacity-aware": (room, demand) => -timesLeft(room, demand),
  binpack: (room, demand) => -loadWith(room, demand),
};

const DRAWN_SCORES: Readonly<Record<ByChance, (room: Room, job: QueuedJob) => number>> = {
  random: (room, job) => drawn(job, room),
  // Less than one, so it only breaks ties between nodes with equal job counts.
  spread: (room, job) => room.node.slots - room.freeSlots + drawn(job, room),
};

/** A score shared by all jobs with this demand; null if it must be computed per job. */
export function commonScore(demand: Demand, policy: Placement): ((room: Room) => number) | null {
  const { prefers, placement } = demand.asks;
  const chosen = placement === "" ? policy : placement;
  if (prefers.length > 0 || chosen === "random" || chosen === "spread") return null;
  return (room) => SCORES[chosen](room, demand);
}

/** The best of `rooms`, which are in the order of their node ids; undefined when there is none. */
export function bestOf(
  rooms: readonly Room[],
  { job, demand }: Candidate,
  policy: Placement,
): Room | undefined {
  const { prefers, placement } = demand.asks;
  const chosen = placement === "" ? policy : placement;
  const score = (room: Room): number =>
    chosen === "random" || chosen === "spread"
      ? DRAWN_SCORES[chosen](room, job)
      : SCORES[chosen](room, demand);
  return lowest(preferred(rooms, prefers), score);
}

/** The node closest to having enough capacity for the job, and so the best one to reserve. */
export const closestTo = (rooms: readonly Room[], demand: Demand): Room | undefined =>
  lowest(rooms, (room) => loadWith(room, demand));

/** The nodes with the most preferred labels. */
function preferred(rooms: readonly Room[], labels: readonly string[]): readonly Room[] {
  if (labels.length === 0) return rooms;
  const counts = rooms.map(({ node }) => labels.filter((label) => hasLabel(node, label)).length);
  const most = Math.max(...counts);
  return rooms.filter((_, i) => counts[i] === most);
}

/** Utilisation of the node's fullest resource if the job ran there; above 1 it does not fit. */
function loadWith(room: Room, demand: Demand): number {
  const { node } = room;
  return Math.max(
    (node.slots - room.freeSlots + 1) / Math.max(1, node.slots),
    (node.cpuMillis - room.freeCpuMillis + demand.cpuMillis) / Math.max(1, node.cpuMillis),
    (node.memoryBytes - room.freeMemoryBytes + demand.memoryBytes) / Math.max(1, node.memoryBytes),
  );
}

/** How many jobs like this one fit on the node. */
const timesLeft = (room: Room, { cpuMillis, memoryBytes }: Demand): number =>
  Math.min(
    room.freeSlots,
    room.freeCpuMillis / Math.max(1, cpuMillis),
    room.freeMemoryBytes / Math.max(1, memoryBytes),
  );

const HASH_START = 0x811c9dc5;
const HASH_PRIME = 0x01000193;

/** A pseudo-random number from 0 to 1 that is the same on every leader (FNV-1a). */
function drawn({ id, run }: QueuedJob, { node }: Room): number {
  let hash = HASH_START;
  const text = `${node.id} ${id}.${run?.attempt ?? 0}`;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), HASH_PRIME);
  return ((hash ^ (hash >>> 15)) >>> 0) / 2 ** 32;
}

function lowest(rooms: readonly Room[], score: (room: Room) => number): Room | undefined {
  let best: Room | undefined;
  let bestScore = Number.POSITIVE_INFINITY;
  for (const room of rooms) {
    const roomScore = score(room);
    if (roomScore < bestScore) {
      best = room;
      bestScore = roomScore;
    }
  }
  return best;
}
