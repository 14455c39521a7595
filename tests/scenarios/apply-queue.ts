import type { Index } from "../../engine/model/ids.ts";
import type { Entry } from "../../engine/raft/types.ts";
import { wireBytes } from "./etcd-text.ts";

const entryBytes = (entries: readonly Entry[]): number =>
  entries.reduce((sum, entry) => sum + wireBytes(entry), 0);

/**
 * Committed entries on their way to the state machine. When a size is given, no more than that is
 * under way, and after a batch that had to be cut nothing follows until one was applied.
 */
export class ApplyQueue {
  #waiting: readonly Entry[] = [];
  #bytesUnderWay = 0;
  #isPaused = false;
  readonly #maxBytes: number;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  add(entries: readonly Entry[]): void {
    this.#waiting = [...this.#waiting, ...entries];
  }

  /** A snapshot holds everything up to `index`. */
  skipTo(index: Index): void {
    this.#waiting = this.#waiting.filter((entry) => entry.index > index);
  }

  hasNext(upTo: Index): boolean {
    const next = this.#waiting[0];
    return !this.#isPaused && next !== undefined && next.index <= upTo;
  }

  /** The next batch: at least one entry, if there is any up to `upTo`. */
  next(upTo: Index): readonly Entry[] {
    if (!this.hasNext(upTo)) return [];
    const ready = this.#waiting.filter(({ index }) => index <= upTo);
    let count = 1;
    while (count < ready.length && this.#fits(ready.slice(0, count + 1))) count += 1;
    const batch = ready.slice(0, count);
    this.#waiting = this.#waiting.slice(count);
    this.#bytesUnderWay += entryBytes(batch);
    this.#isPaused = count < ready.length || this.#isFull;
    return batch;
  }

  applied(batch: readonly Entry[]): void {
    this.#bytesUnderWay -= entryBytes(batch);
    this.#isPaused = this.#isFull;
  }

  get #isFull(): boolean {
    return this.#bytesUnderWay >= this.#maxBytes;
  }

  #fits(batch: readonly Entry[]): boolean {
    return this.#bytesUnderWay + entryBytes(batch) <= this.#maxBytes;
  }
}
