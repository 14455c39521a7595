import type { ClusterView, QueuedJob } from "../state/cluster-state.ts";
import { isQueued } from "../state/jobs/attempts/assigned-ahead.ts";
import type { Demand } from "../state/store/demand.ts";
import type { Held } from "../state/store/live-attempts.ts";
import { turnKey } from "../state/store/owner-turns.ts";
import { isBefore, queuePriority } from "../state/store/pending-queue.ts";
import { type Capacity, demandOf, type MemoryPool } from "./capacity.ts";
import { missingFrom } from "./feasibility.ts";
import { closestTo } from "./ranking.ts";

type Input = { readonly view: ClusterView; readonly now: number };

type Amount = { slots: number; cpuMillis: number; memoryBytes: number };

/** What a waiting job leaves of one node to the jobs behind it. */
export type Reservation = {
  readonly job: QueuedJob;
  readonly capacity: Capacity;
  /** Only recent later jobs are in its way, so the node starts nothing else. */
  readonly isExclusive: boolean;
  /** When the first of those stops being recent. Infinite if the reservation is not exclusive. */
  readonly reviewAt: number;
  /** What later jobs may still take, so that it would fit next to them. */
  readonly spare: Readonly<Amount>;
};

type Holder = { readonly job: QueuedJob; readonly demand: Demand; readonly assignedAt: number };

const PARTS = ["all", "unscheduled", "recent"] as const;

/** What the jobs that have passed a waiting job hold: all, those of no schedule, and the recent ones. */
type Later = Readonly<Record<(typeof PARTS)[number], Amount>> & { reviewAt: number };

const RECENT_MILLIS_MIN = 60_000;
const NONE = noLaterJobs();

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
 * A later job is *recent* until it has run for as long as the waiting job had waited at its start.
 * Only recent jobs close the node, so a long one does not stop the schedules for its whole duration.
 * That period grows with the wait, so it outlasts the jobs that keep passing.
 *
 * For example, an earlier job has 60% of a node, and the waiting job needs 70%. Later jobs may take
 * 30%, and scheduled runs all 40%. If runs hold 40% when the earlier job ends, nothing else starts.
 */
export class Reservations {
  readonly #input: Input;
  readonly #hasShares: boolean;
  /** Similar jobs use the results of the first. That can only make more jobs count as later. */
  readonly #kinds = new Map<string, LaterJobs>();

  constructor(input: Input, hasShares: boolean) {
    this.#input = input;
    this.#hasShares = hasShares;
  }

  /** Undefined if there are no candidates, which are in the order of their node ids. */
  choose(job: QueuedJob, candidates: readonly Capacity[]): Reservation | undefined {
    const demand = demandOf(job);
    const later = this.#kinds.getOrInsertComputed(
      `${job.principal} ${job.spec.project} ${turnKey(job)} ${job.scheduled === null} ${demand.key}`,
      () => new LaterJobs(this.#input, job, this.#hasShares),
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
    return capacity && reservationOf(job, capacity, later.on(capacity));
  }
}

class LaterJobs {
  readonly #input: Input;
  readonly #waiting: QueuedJob;
  readonly #hasShares: boolean;
  readonly #onNodes = new Map<Capacity, Later>();

  constructor(input: Input, waiting: QueuedJob, hasShares: boolean) {
    this.#input = input;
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
    const total = noLaterJobs();
    const counted = members.map((capacity) => {
      const later = noLaterJobs();
      for (const holder of holdersOn(this.#input.view, capacity)) {
        if (!this.#isLater(holder, capacity)) continue;
        this.#add(later, holder);
        this.#add(total, holder);
      }
      this.#onNodes.set(capacity, later);
      return later;
    });
    for (const later of counted) {
      for (const part of PARTS) later[part].memoryBytes = total[part].memoryBytes;
      later.reviewAt = total.reviewAt;
    }
  }

  #add(later: Later, { job, demand, assignedAt }: Holder): void {
    add(later.all, demand);
    if (job.scheduled === null) add(later.unscheduled, demand);
    const waitedMillis = assignedAt - waitsSince(this.#waiting);
    const recentUntil = assignedAt + Math.max(waitedMillis, RECENT_MILLIS_MIN);
    if (this.#input.now >= recentUntil) return;
    add(later.recent, demand);
    later.reviewAt = Math.min(later.reviewAt, recentUntil);
  }

  #isLater({ job, demand, assignedAt }: Holder, { node, memory }: Capacity): boolean {
    const waiting = this.#waiting;
    if (assignedAt < waitsSince(waiting)) return false;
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

const waitsSince = ({ submittedAt, run }: QueuedJob): number =>
  Math.max(submittedAt, run?.notBefore ?? 0);

const holdersOn = (view: ClusterView, { node }: Capacity): readonly Holder[] =>
  holders.getOrInsertComputed(view.heldOn(node.id), () =>
    view.liveAttempts(node.id).flatMap((attempt) => {
      const job = isQueued(attempt) ? undefined : view.jobs.get(attempt.jobId);
      if (job === undefined || demandOf(job).requirements.isOversubscribed) return [];
      return { job, demand: demandOf(job), assignedAt: attempt.assignedAt };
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

function reservationOf(job: QueuedJob, capacity: Capacity, later: Later): Reservation {
  const { all, recent } = later;
  const demand = demandOf(job);
  const { node, freeSlots, freeCpuMillis, memory } = capacity;
  const fitsWithout = ({ slots, cpuMillis, memoryBytes }: Amount): boolean =>
    missingFrom(demand, {
      slots: freeSlots + slots,
      cpuMillis: freeCpuMillis + cpuMillis,
      memoryBytes: memory.freeBytes + memoryBytes,
    }) === null;
  const spare = {
    slots: node.slots - 1 - all.slots,
    cpuMillis: node.cpuMillis - demand.cpuMillis - all.cpuMillis,
    memoryBytes: node.memoryBytes - demand.memoryBytes - all.memoryBytes,
  };
  // A job that would fit now waits for an earlier job's reservation.
  const isExclusive = fitsWithout(recent) && !fitsWithout(NONE.all);
  return { job, capacity, spare, isExclusive, reviewAt: (isExclusive ? later : NONE).reviewAt };
}

function noLaterJobs(): Later {
  return { all: nothing(), unscheduled: nothing(), recent: nothing(), reviewAt: Infinity };
}

function nothing(): Amount {
  return { slots: 0, cpuMillis: 0, memoryBytes: 0 };
}

function add(amount: Amount, demand: Demand): void {
  amount.slots += 1;
  amount.cpuMillis += demand.cpuMillis;
  amount.memoryBytes += demand.memoryBytes;
}
