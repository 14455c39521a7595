import type { AttemptId, NodeId } from "../../model/ids.ts";
import type { QueuedJob } from "../../state/cluster-state.ts";
import type { Assignment } from "../../state/command.ts";
import {
  QUEUED_PER_NODE_MAX,
  QUEUED_PER_SLOT_MAX,
  slotKeyOf,
} from "../../state/jobs/attempts/assigned-ahead.ts";
import { isUnsafeToRepeat } from "../../state/jobs/attempts/restart-rules.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import type { Demand } from "../../state/store/demand.ts";
import { isBefore, queuePriority } from "../../state/store/pending-queue.ts";
import type { QueueMember } from "../../state/store/slot-queues.ts";
import { createBinding } from "../bind-assignments.ts";
import { type Capacity, demandOf } from "../capacity.ts";
import { closedTo, permanentObstacle } from "../feasibility.ts";
import { JobsInOrder } from "../jobs-in-order.ts";
import type { Draft, PlanInput } from "../plan.ts";
import { Turns } from "../turns.ts";
import { awaitedNodes } from "./awaited-nodes.ts";

/** The number of short attempts that ended in the last `windowMillis`, by node and slot key. */
export type Turnover = {
  readonly windowMillis: number;
  readonly counts: ReadonlyMap<NodeId, ReadonlyMap<string, number>>;
};

export type AheadPlan = {
  readonly assignments: readonly Assignment[];
  readonly recalls: readonly AttemptId[];
};

/** The part of the plan that fills free slots. */
type Filled = Pick<Draft, "capacities" | "assignments" | "placed" | "shares" | "units" | "avoided">;

/** A slot queue as this plan changes it. */
type Queue = {
  readonly capacity: Capacity;
  readonly key: string;
  /** Any job with this key. */
  readonly job: QueuedJob;
  readonly queued: readonly QueueMember[];
  readonly turnover: number;
  readonly slots: number;
  /** When the newest holder of a slot was assigned. */
  readonly lastHeldAt: number;
  added: number;
  /** False if the queue is to run empty, so that its slots become free. */
  isOpen: boolean;
};

/** How much of the recent turnover a queue is filled with, and above how much it is too slow. */
const FILL = 1 / 2;
const EXCESS = 2;
/** A slot that has been held for this many turnover windows is not about to become free. */
const LONG_HOLD_WINDOWS = 2;
/** A job that has waited for its turn for this many windows is worth an idle slot. */
const TURN_WINDOWS = 2;
/** If this many kinds of jobs wait without a queue, the remaining ones are not considered. */
const KINDS_MAX = 256;

/**
 * Queues pending jobs behind slots whose jobs have been short, and recalls queued attempts
 * (ADR-0035). Slots stay with their queue until it is empty, so a queue is filled only with jobs
 * that would have been the next to get its slots anyway.
 */
export function planAhead(input: PlanInput, filled: Filled): AheadPlan {
  if (!input.turnover?.counts.size && !input.view.slotQueues.hasQueued) {
    return { assignments: [], recalls: [] };
  }
  return new AheadDraft(input, filled).plan();
}

class AheadDraft {
  readonly #input: PlanInput;
  readonly #filled: Filled;
  readonly #queues: readonly Queue[];
  readonly #assignments: Assignment[] = [];
  readonly #recalls = new Set<AttemptId>();
  readonly #addedOn = new Map<NodeId, number>();
  /** The slot keys to which lower priorities have already yielded. */
  readonly #outranking = new Set<string | null>();
  readonly #lowestPriority: number;
  readonly #millisUntilRun: ReadonlyMap<NodeId, number>;
  readonly #isBound: ReturnType<typeof createBinding>;

  constructor(input: PlanInput, filled: Filled) {
    this.#input = input;
    this.#filled = filled;
    this.#isBound = createBinding(input.view);
    this.#queues = queuesOf(input, filled);
    this.#lowestPriority = Math.min(...this.#queues.map(({ job }) => queuePriority(job)));
    const capacities = this.#queues.map(({ capacity }) => capacity);
    this.#millisUntilRun = awaitedNodes(input.upcomingRuns?.() ?? [], capacities);
  }

  plan(): AheadPlan {
    for (const queue of this.#queues) this.#review(queue);
    for (const queue of this.#queues) if (queue.queued.length > 0) this.#outrank(queue.job);
    if (this.#queues.length > 0) {
      this.#yieldTurns();
      this.#fill();
    }
    return { assignments: this.#assignments, recalls: [...this.#recalls] };
  }

  #review(queue: Queue): void {
    const { view, now, unanswering } = this.#input;
    const windowMillis = this.#input.turnover?.windowMillis ?? 0;
    const { capacity, job, queued, turnover } = queue;
    const { shares, avoided } = this.#filled;
    const isOverfull =
      Math.min(capacity.freeSlots, capacity.freeCpuMillis, capacity.memory.freeBytes) < 0;
    if (isOverfull || shares.isAboveQuota(job)) this.#recall(queue, queued);
    const wouldFail = ({ job }: QueueMember): boolean =>
      avoided.of(job).failing.includes(capacity.node.id);
    this.#recall(queue, queued.filter(wouldFail));
    // These would wait behind a long job, while other slots may become free sooner.
    const isLate = ({ assignedAt }: QueueMember): boolean => now - assignedAt >= windowMillis;
    this.#recall(queue, queued.slice(EXCESS * turnover).filter(isLate));
    // The short jobs may all have ended between the plan and its commit.
    const isStuck = now - queue.lastHeldAt >= LONG_HOLD_WINDOWS * windowMillis;
    if (isStuck) this.#recall(queue, queued);
    const isClosed = closedTo(capacity) !== null || unanswering.has(capacity.node.id);
    const awaitsRecall = view.slotQueues.awaitsRecall(queued);
    const mustEmpty = isOverfull || isStuck || isClosed || awaitsRecall;
    if (mustEmpty || shares.isAboveShare(job)) queue.isOpen = false;
  }

  /** A queue that is refilled never frees a slot, so one runs empty for a job whose turn it is. */
  #yieldTurns(): void {
    const { view, now, turnover, hasInputs = () => true } = this.#input;
    const turns = new Turns(view, now);
    const keys = new Set<string | null>(this.#queues.map(({ key }) => key));
    const isOverdue = (job: QueuedJob): boolean =>
      now - job.submittedAt >= TURN_WINDOWS * (turnover?.windowMillis ?? 0) &&
      !this.#filled.placed.has(job.id) &&
      !keys.has(slotKeyOf(job, 1)) &&
      hasInputs(job);
    const yielding = new Set<string>();
    for (const queue of this.#queues) {
      if (yielding.has(queue.key)) continue;
      const isAwaited = turns
        .before(queue.job)
        .some(
          ({ job, demand }) => isOverdue(job) && this.#inTheWay(job, demand, [queue]).length > 0,
        );
      if (!isAwaited) continue;
      yielding.add(queue.key);
      queue.isOpen = false;
    }
  }

  #fill(): void {
    const { view, now, limits } = this.#input;
    const { assignments, placed } = this.#filled;
    const jobs = new JobsInOrder(view.readyKinds(now));
    for (let kinds = 0, head = jobs.next(); head !== undefined; head = jobs.next()) {
      if (assignments.length + this.#assignments.length >= limits.assignmentsMax) return;
      if (placed.has(head.job.id) || this.#enqueue(head.job, head.demand)) {
        jobs.goOn(head);
        continue;
      }
      this.#yieldTo(head.job, head.demand);
      // The jobs behind a retry may use the nodes that it avoids.
      if (this.#filled.avoided.of(head.job).tried.length > 0) jobs.goOn(head);
      kinds += 1;
      if (kinds === KINDS_MAX) return;
    }
  }

  #enqueue(job: QueuedJob, demand: Demand): boolean {
    const key = slotKeyOf(job, (job.run?.attempt ?? 0) + 1);
    let best: Queue | undefined;
    for (const queue of this.#openTo(job, this.#queues)) {
      if (best !== undefined && fullness(queue) >= fullness(best)) continue;
      if (queue.key !== key || !this.#hasSpace(queue)) continue;
      if (permanentObstacle(queue.capacity, demand) === null) best = queue;
    }
    if (best === undefined || this.#couldRepeat(job, best.capacity.node.id)) return false;
    this.#add(job, best);
    return true;
  }

  /** A node that is cut off starts its queue without a report, and the loss then requeues all of it. */
  #couldRepeat(job: QueuedJob, nodeId: NodeId): boolean {
    const hasOtherNodes = this.#input.view.nodes.size > 1;
    return hasOtherNodes && isUnsafeToRepeat(specOf(job.spec), "") && !this.#isBound(job, nodeId);
  }

  #add(job: QueuedJob, queue: Queue): void {
    const nodeId = queue.capacity.node.id;
    queue.added += 1;
    // The attempts of one plan start in the order of submission, so older jobs would pass the run.
    if (job.anchor !== undefined) queue.isOpen = false;
    this.#outrank(job);
    this.#addedOn.set(nodeId, (this.#addedOn.get(nodeId) ?? 0) + 1);
    this.#assignments.push({ jobId: job.id, number: 1, nodeId, cause: "first", isAhead: true });
  }

  #openTo(job: QueuedJob, queues: readonly Queue[]): readonly Queue[] {
    const closed = this.#filled.avoided.closedNodes(job, { mayBeTrial: false });
    if (closed.length === 0) return queues;
    return queues.filter(({ capacity }) => !closed.includes(capacity.node.id));
  }

  #hasSpace(queue: Queue): boolean {
    const { id } = queue.capacity.node;
    const onNode = this.#input.view.slotQueues.queuedOn(id) + (this.#addedOn.get(id) ?? 0);
    const isFull = fullness(queue) >= 1 || onNode >= QUEUED_PER_NODE_MAX;
    return queue.isOpen && !isFull && !this.#wouldDelayRun(queue);
  }

  /** Whether one more attempt might still be queued when a run becomes due. */
  #wouldDelayRun({ capacity, queued, added, turnover }: Queue): boolean {
    const millis = this.#millisUntilRun.get(capacity.node.id);
    if (millis === undefined || this.#input.turnover === undefined) return false;
    const endsBefore = (turnover * millis) / this.#input.turnover.windowMillis;
    return queued.length + added + 1 > endsBefore * FILL;
  }

  /** A job that waits in a queue still comes before the lower priorities in other queues. */
  #outrank(job: QueuedJob): void {
    const priority = queuePriority(job);
    if (priority <= this.#lowestPriority) return;
    const key = slotKeyOf(job, 1);
    if (this.#outranking.has(key)) return;
    this.#outranking.add(key);
    const lower = this.#queues.filter((queue) => queuePriority(queue.job) < priority);
    this.#yieldTo(job, demandOf(job), lower);
  }

  /** No later job may be queued for a slot that this job waits for. */
  #yieldTo(job: QueuedJob, demand: Demand, queues = this.#queues): void {
    for (const queue of this.#inTheWay(job, demand, queues)) {
      queue.isOpen = false;
      if (queuePriority(job) <= queuePriority(queue.job)) continue;
      this.#recall(
        queue,
        queue.queued.filter((member) => isBefore(job, member.job)),
      );
    }
  }

  /** The queues that hold slots for which the job waits. */
  #inTheWay(job: QueuedJob, demand: Demand, queues: readonly Queue[]): readonly Queue[] {
    const { shares, units } = this.#filled;
    if (units.areExhaustedFor(demand.requirements)) return [];
    const reached = shares.limitsReached(job);
    const isSuited = (capacity: Capacity): boolean =>
      permanentObstacle(capacity, demand) === null &&
      units.fitting([capacity], demand.requirements).length > 0;
    return this.#openTo(job, queues).filter(({ capacity, job: holder }) => {
      if (reached.length > 0) return reached.every((limit) => shares.countsAgainst(holder, limit));
      const { freeBytes, members } = capacity.memory;
      return freeBytes < demand.memoryBytes ? members.some(isSuited) : isSuited(capacity);
    });
  }

  #recall(queue: Queue, members: readonly QueueMember[]): void {
    for (const { id } of members) {
      const attempt = this.#input.view.attempt(id);
      queue.isOpen = false;
      if (attempt?.state === "assigned" && !attempt.isRecalled) this.#recalls.add(id);
    }
  }
}

function fullness({ queued, added, turnover, slots }: Queue): number {
  const share = Math.floor(turnover * FILL);
  // The count understates the rate until a whole window has passed.
  const atLeast = share > 0 && turnover >= slots ? slots * EXCESS : 0;
  const wanted = Math.min(Math.max(share, atLeast), slots * QUEUED_PER_SLOT_MAX);
  return wanted === 0 ? 1 : (queued.length + added) / wanted;
}

/** The queues that have attempts or may get some, including those that this plan begins. */
function queuesOf(input: PlanInput, filled: Filled): readonly Queue[] {
  const assignedTo = Map.groupBy(filled.assignments, ({ nodeId }) => nodeId);
  return filled.capacities.flatMap((capacity) => {
    const nodeId = capacity.node.id;
    const recent = input.turnover?.counts.get(nodeId);
    if (recent === undefined && input.view.slotQueues.queuedOn(nodeId) === 0) return [];
    const existing = input.view.slotQueues.on(nodeId);
    const placed = (assignedTo.get(nodeId) ?? [])
      .filter(({ number }) => number === 1)
      .flatMap(({ jobId }) => filled.placed.get(jobId) ?? []);
    const placedByKey = Map.groupBy(placed, (job) => slotKeyOf(job, 1));
    const keys = [...new Set([...existing.keys(), ...placedByKey.keys()])];
    return keys
      .filter((key) => key !== null)
      .flatMap((key) => {
        const queue = existing.get(key);
        const held = heldSlots(queue?.holders ?? [], placedByKey.get(key) ?? [], input.now);
        const queued = queue?.queued ?? [];
        const turnover = recent?.get(key) ?? 0;
        if (held === null || turnover + queued.length === 0) return [];
        return { capacity, key, queued, turnover, ...held, added: 0, isOpen: true };
      });
  });
}

/** `placed` are the jobs to which this plan gives a slot. Null if the queue has no slot. */
function heldSlots(
  holders: readonly QueueMember[],
  placed: readonly QueuedJob[],
  now: number,
): Pick<Queue, "job" | "slots" | "lastHeldAt"> | null {
  const job = holders[0]?.job ?? placed[0];
  if (job === undefined) return null;
  const lastHeldAt = placed.length > 0 ? now : (holders.at(-1)?.assignedAt ?? now);
  return { job, slots: holders.length + placed.length, lastHeldAt };
}
