import type { AttemptId } from "../model/ids.ts";
import type { QueueOrder } from "../platform/host-link.ts";
import type { Turn } from "../platform/task-host.ts";
import type { PendingStarts, Start } from "./pending-starts.ts";
import type { TaskTable } from "./task-table.ts";

/**
 * How many queued attempts the task host gets for each slot. When they run out, it syncs and
 * reports each exit alone, so they must last for a batch of exits.
 */
const PER_SLOT = 6;

/**
 * Sends the first attempts of each slot queue to the task host before their turn, so that a slot
 * does not stay idle for a round trip to the agent. Each is sent once. If that has no effect, the
 * attempt is started like any other.
 */
export class EarlyStarts {
  readonly #tasks: TaskTable;
  readonly #pendingStarts: PendingStarts;
  #sent = new Set<AttemptId>();

  constructor(tasks: TaskTable, pendingStarts: PendingStarts) {
    this.#tasks = tasks;
    this.#pendingStarts = pendingStarts;
  }

  /** `startOf` returns null for an attempt that must not start. */
  send(queues: readonly QueueOrder[], startOf: (id: AttemptId) => Start | null): void {
    const before = this.#sent;
    this.#sent = new Set();
    for (const [attemptId, turn] of queues.flatMap((queue) => this.#nextOf(queue))) {
      this.#sent.add(attemptId);
      const start = before.has(attemptId) ? null : startOf(attemptId);
      if (start !== null) this.#pendingStarts.startInTurn(start, turn());
    }
  }

  /** The rule of `slotTurns`. Most turns are never needed, and listing them all is quadratic. */
  #nextOf({ holders, queued }: QueueOrder): readonly (readonly [AttemptId, () => Turn])[] {
    const slots = holders.length;
    const unfinished = [...holders, ...queued].filter((id) => !this.#tasks.hasEnded(id));
    return unfinished
      .slice(slots, slots * (1 + PER_SLOT))
      .map((id, at) => [id, () => ({ ahead: unfinished.slice(0, slots + at), slots })] as const)
      .filter(([id]) => this.#tasks.mayBegin(id));
  }
}
