import { BoundedQueue } from "../lib/collections/bounded-queue.ts";
import type { Done } from "../platform/completion.ts";
import type { Command } from "../state/command.ts";
import type { Applied, ProposeFailure } from "./replica.ts";

export type Proposal = Omit<Command, "level" | "at"> & {
  readonly done: Done<Applied, ProposeFailure>;
};

/** Proposals that are not in the log yet, and the callers waiting for queue capacity. */
export class Proposals {
  readonly #queue: BoundedQueue<Proposal>;
  #capacityCallbacks: (() => void)[] = [];
  /**
   * The core hit its own limit (bytes in flight, apply lag); the queue is full until it advances.
   */
  #coreIsFull = false;

  constructor(capacity: number) {
    this.#queue = new BoundedQueue(capacity);
  }

  get size(): number {
    return this.#queue.size;
  }

  /** Returns false, without queuing the proposal, when the queue is full. */
  add(proposal: Proposal): boolean {
    return this.#queue.push(proposal);
  }

  hasCapacity(): boolean {
    return !this.#coreIsFull && this.#queue.size < this.#queue.capacity;
  }

  whenCapacity(callback: () => void): void {
    this.#capacityCallbacks.push(callback);
  }

  /** Removes and returns all queued proposals, in order. */
  drain(): readonly Proposal[] {
    const drained: Proposal[] = [];
    for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift()) {
      drained.push(next);
    }
    return drained;
  }

  markCoreFull(isFull: boolean): void {
    this.#coreIsFull = isFull;
  }

  /** If there is capacity, calls each waiting callback once. */
  announceCapacity(): void {
    if (this.#capacityCallbacks.length === 0 || !this.hasCapacity()) return;
    const callbacks = this.#capacityCallbacks;
    this.#capacityCallbacks = [];
    for (const callback of callbacks) callback();
  }
}
