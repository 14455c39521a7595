import type { ClusterView, QueuedJob } from "../state/cluster-state.ts";
import { isQueued } from "../state/jobs/attempts/assigned-ahead.ts";
import type { Demand } from "../state/store/demand.ts";
import type { Held } from "../state/store/live-attempts.ts";
import { turnKey } from "../state/store/owner-turns.ts";
import { isBefore, queuePriority } from "../state/store/pending-queue.ts";
import { type Capacity, demandOf, type MemoryPool } from "./capacity.ts";
import { missingFrom } from "./feasibility.ts";
import { closestTo } from "./ranking.ts";

type Amount = { slots: number; cpuMillis: number; memoryBytes: number };

/** What a waiting job leaves of one node to the jobs behind it. */
export type Reservation = {
  readonly job: QueuedJob;
  readonly capacity: Capacity;
  /** Only later jobs are in its way, so the node starts nothing else. */
  readonly isExclusive: boolean;
  /** What later jobs may still take, so that it would fit next to them. */
  readonly spare: Readonly<Amount>;
};

type Holder = { readonly job: QueuedJob; readonly demand: Demand; readonly assignedAt: number };

/** What the jobs that have passed a waiting job hold: all, and those of no schedule. */
type Later = { readonly all: Amount; readonly unscheduled: Amount };

const NONE: Later = { all: nothing(), unscheduled: nothing() };

/** A node's `Held` is replaced whenever a slot changes hands, so a plan reads only changed nodes. */
const holders = new WeakMap<Held, readonly Holder[]>();

/**
 * Chooses the node that a waiting job reserves (ADR-0140). Valid for one plan.
 *
 * A running job is *later* if it may have started under this job's reservation, and otherwise
 * *earlier*. Invariant: a reserved node gains no earlier job, and its later jobs of no schedule leave
 * space for the waiting one. Its distance therefore never grows, and the reservation moves only to a
 * closer node.
 *
 * For example, an earlier job has 60% of a node, and the waiting job needs 70%. Later jobs may take
 * 30%, and scheduled runs all 40%. If runs hold 40% when the earlier job ends, nothing else starts.
 */
export class Reservations {
  readonly #view: ClusterView;
  readonly #hasShares: boolean;
  /** Similar jobs use the results of the first. That can only make more jobs count as later. */
  readonly #kinds = new Map<string, LaterJobs>();

  constructor(view: ClusterView, hasShares: boolean) {
    this.#view = view;
    this.#hasShares = hasShares;
  }

  /** Undefined if there are no candidates, which are in the order of their node ids. */
  choose(job: QueuedJob, candidates: readonly Capacity[]): Reservation | undefined {
    const demand = demandOf(job);
    const later = this.#kinds.getOrInsertComputed(
      `${job.principal} ${job.spec.project} ${turnKey(job)} ${job.scheduled === null} ${demand.key}`,
      () => new LaterJobs(this.#view, job, this.#hasShares),
    );
    let least = Number.POSITIVE_INFINITY;
    let closest: Capacity[] = [];
    for (const one of candidates) {
      const own = distance(one, demand, later.on(one));
      if (own < least) [least, closest] = [own, [one]];
      else if (own === least) closest.push(one);
    }
    // The load can break a tie only among nodes that a reservation keeps from filling up.
    const capacity = least > 1 ? closest[0] : closestTo(closest, demand);
    return capacity && reservationOf(job, capacity, later.on(capacity).all);
  }
}

class LaterJobs {
  readonly #view: ClusterView;
  readonly #waiting: QueuedJob;
  readonly #hasShares: boolean;
  readonly #onNodes = new Map<Capacity, Later>();

  constructor(view: ClusterView, waiting: QueuedJob, hasShares: boolean) {
    this.#view = view;
    this.#waiting = waiting;
    this.#hasShares = hasShares;
  }

  /** The memory is that of all nodes that share it. */
  on(capacity: Capacity): Later {
    const known = this.#onNodes.get(capacity);
    if (known !== undefined) return known;
    this.#count(capacity.memory);
    return this.#onNodes.get(capacity) ?? NONE;
  }

  #count({ members }: MemoryPool): void {
    const bytes = { all: 0, unscheduled: 0 };
    const counted = members.map((capacity) => {
      const later = { all: nothing(), unscheduled: nothing() };
      for (const holder of holdersOn(this.#view, capacity)) {
        if (!this.#isLater(holder, capacity)) continue;
        add(later.all, holder.demand);
        if (holder.job.scheduled === null) add(later.unscheduled, holder.demand);
      }
      bytes.all += later.all.memoryBytes;
      bytes.unscheduled += later.unscheduled.memoryBytes;
      this.#onNodes.set(capacity, later);
      return later;
    });
    for (const { all, unscheduled } of counted) {
      all.memoryBytes = bytes.all;
      unscheduled.memoryBytes = bytes.unscheduled;
    }
  }

  #isLater({ job, demand, assignedAt }: Holder, { node, memory }: Capacity): boolean {
    const waiting = this.#waiting;
    if (assignedAt < Math.max(waiting.submittedAt, waiting.run?.notBefore ?? 0)) return false;
    if (!isBefore(waiting, job) && !this.#mayComeFirst(job)) return false;
    if (job.scheduled !== null) return true;
    // No reservation admits a job that leaves too little for the waiting one.
    const { cpuMillis, memoryBytes } = demandOf(waiting);
    const fitsCpu = demand.cpuMillis + cpuMillis <= node.cpuMillis;
    const fitsMemory = demand.memoryBytes + memoryBytes <= node.memoryBytes;
    // On another node of the machine, only its memory matters.
    return fitsMemory && (fitsCpu || memory.members.length > 1);
  }

  /** Whether a turn or a share can put the waiting job before one that is ahead in the queue. */
  #mayComeFirst(job: QueuedJob): boolean {
    const waiting = this.#waiting;
    if (job.anchor !== undefined && job.submittedAt > waiting.submittedAt) return true;
    if (job.principal !== waiting.principal) return this.#hasShares;
    if (job.spec.project !== waiting.spec.project && this.#hasShares) return true;
    return queuePriority(job) === queuePriority(waiting) && turnKey(job) !== turnKey(waiting);
  }
}

const holdersOn = (view: ClusterView, { node }: Capacity): readonly Holder[] =>
  holders.getOrInsertComputed(view.heldOn(node.id), () =>
    view.liveAttempts(node.id).flatMap((attempt) => {
      const job = isQueued(attempt) ? undefined : view.jobs.get(attempt.jobId);
      return job ? { job, demand: demandOf(job), assignedAt: attempt.assignedAt } : [];
    }),
  );

/**
 * The node's load with the job and either its earlier or its later jobs, but at least 1. Scheduled
 * runs do not count, because they come and go on a reserved node.
 */
function distance(capacity: Capacity, demand: Demand, { all, unscheduled }: Later): number {
  const { node, freeSlots, freeCpuMillis, memory } = capacity;
  const slots = Math.max(node.slots - freeSlots - all.slots, unscheduled.slots);
  const cpu = Math.max(node.cpuMillis - freeCpuMillis - all.cpuMillis, unscheduled.cpuMillis);
  const earlierBytes = node.memoryBytes - memory.freeBytes - all.memoryBytes;
  const bytes = Math.max(earlierBytes, unscheduled.memoryBytes);
  return Math.max(
    1,
    (slots + 1) / Math.max(1, node.slots),
    (cpu + demand.cpuMillis) / Math.max(1, node.cpuMillis),
    (bytes + demand.memoryBytes) / Math.max(1, node.memoryBytes),
  );
}

function reservationOf(job: QueuedJob, capacity: Capacity, later: Amount): Reservation {
  const demand = demandOf(job);
  const { node, freeSlots, freeCpuMillis, memory } = capacity;
  const fitsWithout = ({ slots, cpuMillis, memoryBytes }: Amount): boolean =>
    missingFrom(demand, {
      slots: freeSlots + slots,
      cpuMillis: freeCpuMillis + cpuMillis,
      memoryBytes: memory.freeBytes + memoryBytes,
    }) === null;
  const spare = {
    slots: node.slots - 1 - later.slots,
    cpuMillis: node.cpuMillis - demand.cpuMillis - later.cpuMillis,
    memoryBytes: node.memoryBytes - demand.memoryBytes - later.memoryBytes,
  };
  // A job that would fit now waits for an earlier job's reservation.
  return { job, capacity, spare, isExclusive: fitsWithout(later) && !fitsWithout(NONE.all) };
}

function nothing(): Amount {
  return { slots: 0, cpuMillis: 0, memoryBytes: 0 };
}

function add(amount: Amount, demand: Demand): void {
  amount.slots += 1;
  amount.cpuMillis += demand.cpuMillis;
  amount.memoryBytes += demand.memoryBytes;
}
