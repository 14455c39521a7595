import { addCount } from "../../lib/collections/add-count.ts";
import type { AttemptId, Index, NodeId, UnixMillis } from "../../model/ids.ts";
import type { Attempt, QueuedJob } from "../cluster-state.ts";
import { isQueued, slotKeyOf } from "../jobs/attempts/assigned-ahead.ts";
import { isFinished } from "../jobs/attempts/attempt-lifecycle.ts";

export type QueueMember = {
  readonly id: AttemptId;
  readonly fence: Index;
  readonly assignedAt: UnixMillis;
  /** As it was at some time since the assignment. Only its constant fields are of use. */
  readonly job: QueuedJob;
};

/** The live attempts of one node that have the same slot key. */
export type SlotQueue = {
  readonly key: string;
  readonly holders: readonly QueueMember[];
  /** In the order in which they take over the holders' slots. */
  readonly queued: readonly QueueMember[];
};

type MutableQueue = SlotQueue & { readonly holders: QueueMember[]; readonly queued: QueueMember[] };

const NONE: ReadonlyMap<string, SlotQueue> = new Map();

/** Derived from attempt changes, and not stored. Mutable; owned by the state store. */
export class SlotQueues {
  readonly #nodes = new Map<NodeId, Map<string, MutableQueue>>();
  readonly #queuedOn = new Map<NodeId, number>();
  readonly #recalled = new Set<AttemptId>();

  /** By slot key. */
  on(nodeId: NodeId): ReadonlyMap<string, SlotQueue> {
    return this.#nodes.get(nodeId) ?? NONE;
  }

  queuedOn(nodeId: NodeId): number {
    return this.#queuedOn.get(nodeId) ?? 0;
  }

  get hasQueued(): boolean {
    return this.#queuedOn.size > 0;
  }

  /** Whether an attempt in this queue has been recalled, but its node has not declined it yet. */
  awaitsRecall(queued: readonly QueueMember[]): boolean {
    return this.#recalled.size > 0 && queued.some(({ id }) => this.#recalled.has(id));
  }

  /** `before` is undefined for a new attempt. */
  note(before: Attempt | undefined, attempt: Attempt, job: QueuedJob): void {
    const [from, to] = [listOf(before), listOf(attempt)];
    this.#noteRecall(attempt);
    const key = from === to ? null : slotKeyOf(job, attempt.number);
    if (key === null) return;
    const { id, fence, nodeId, assignedAt } = attempt;
    const queues = this.#nodes.get(nodeId) ?? new Map<string, MutableQueue>();
    const queue = queues.get(key) ?? { key, holders: [], queued: [] };
    if (from !== null) remove(queue[from], id);
    if (to !== null) insert(queue[to], { id, fence, assignedAt, job });
    if (queue.holders.length + queue.queued.length > 0) queues.set(key, queue);
    else queues.delete(key);
    if (queues.size > 0) this.#nodes.set(nodeId, queues);
    else this.#nodes.delete(nodeId);
    addCount(this.#queuedOn, nodeId, Number(to === "queued") - Number(from === "queued"));
  }

  #noteRecall(attempt: Attempt): void {
    if (!attempt.isRecalled) return;
    if (isQueued(attempt)) this.#recalled.add(attempt.id);
    else this.#recalled.delete(attempt.id);
  }
}

function listOf(attempt: Attempt | undefined): "holders" | "queued" | null {
  if (attempt === undefined || isFinished(attempt)) return null;
  return isQueued(attempt) ? "queued" : "holders";
}

function remove(members: QueueMember[], id: AttemptId): void {
  members.splice(
    members.findIndex((member) => member.id === id),
    1,
  );
}

/** A later assignment never goes before an earlier one, which nodes rely on. */
function insert(members: QueueMember[], member: QueueMember): void {
  const previous = members.findLastIndex(
    ({ fence, job }) => (fence - member.fence || job.queueKey - member.job.queueKey) < 0,
  );
  members.splice(previous + 1, 0, member);
}
