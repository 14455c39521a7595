import type { AttemptId } from "../model/ids.ts";
import type { QueueOrder, TaskStart } from "../platform/host-link.ts";
import { type SlotTurns, slotTurns } from "./slot-turns.ts";
import type { TaskTable } from "./task-table.ts";

/**
 * The starts that a worker node keeps until their turn. They are only in memory: the leader sends
 * again each one that a heartbeat does not list.
 */
export class QueuedStarts {
  readonly #tasks: TaskTable;
  readonly #starts = new Map<AttemptId, { start: TaskStart; queue: QueueOrder }>();

  constructor(tasks: TaskTable) {
    this.#tasks = tasks;
  }

  attemptIds(): readonly AttemptId[] {
    return [...this.#starts.keys()];
  }

  has(attemptId: AttemptId): boolean {
    return this.#starts.has(attemptId);
  }

  /** Keeps the starts that are in a queue, and returns the others. */
  take(starts: readonly TaskStart[], queues: readonly QueueOrder[]): readonly TaskStart[] {
    const queueOf = new Map(queues.flatMap((queue) => queue.queued.map((id) => [id, queue])));
    for (const [attemptId, kept] of this.#starts) kept.queue = queueOf.get(attemptId) ?? kept.queue;
    const others: TaskStart[] = [];
    for (const start of starts) {
      const { attemptId } = start.request;
      const queue = queueOf.get(attemptId);
      if (queue === undefined) {
        this.#starts.delete(attemptId);
        others.push(start);
      } else this.#starts.set(attemptId, { start, queue });
    }
    return others;
  }

  /** Removes and returns the starts whose turn has come. */
  takeDue(): readonly TaskStart[] {
    const due: TaskStart[] = [];
    const turnsOf = new Map<QueueOrder, SlotTurns>();
    for (const [attemptId, { start, queue }] of this.#starts) {
      const turns = turnsOf.get(queue) ?? this.#turnsOf([queue]);
      turnsOf.set(queue, turns);
      if (turns.waiting.has(attemptId)) continue;
      this.#starts.delete(attemptId);
      if (this.#tasks.mayBegin(attemptId)) due.push(start);
    }
    return due;
  }

  queues(): readonly QueueOrder[] {
    return [...new Set(this.#starts.values().map(({ queue }) => queue))];
  }

  turns(): SlotTurns {
    return this.#turnsOf(this.queues());
  }

  /** Null for a start that has secrets, which the task host gets only at its turn. */
  startOf(attemptId: AttemptId): TaskStart | null {
    const start = this.#starts.get(attemptId)?.start;
    return start?.request.spec.secrets.length === 0 ? start : null;
  }

  drop(attemptId: AttemptId): void {
    this.#starts.delete(attemptId);
  }

  clear(): void {
    this.#starts.clear();
  }

  #turnsOf(queues: readonly QueueOrder[]): SlotTurns {
    return slotTurns(queues, (attemptId) => this.#tasks.hasEnded(attemptId));
  }
}
