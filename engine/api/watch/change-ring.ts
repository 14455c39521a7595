import type { UnixMillis } from "../../model/ids.ts";
import type { Fact } from "../../state/fact.ts";
import { isAfter, type Revision } from "./revision.ts";

/** A fact with the replicated time at which it was applied. */
export type Change = { readonly fact: Fact; readonly at: UnixMillis };

/** A ring buffer of recent changes, from which an interrupted watch resumes. */
export class ChangeRing {
  readonly #capacity: number;
  #changes: Change[] = [];
  /** Position of the oldest change, once the ring is full. */
  #head = 0;
  /** Everything after this is in the ring. */
  #floor: Revision;
  #newest: Revision;

  /** `start` is the position already applied; earlier changes are not reported. */
  constructor(capacity: number, start: Revision) {
    this.#capacity = capacity;
    this.#floor = start;
    this.#newest = start;
  }

  /** The revision that includes every change recorded so far. */
  get newest(): Revision {
    return this.#newest;
  }

  push(change: Change): void {
    this.#newest = change.fact;
    if (this.#changes.length < this.#capacity) {
      this.#changes.push(change);
      return;
    }
    this.#floor = this.#changes[this.#head]?.fact ?? this.#floor;
    this.#changes[this.#head] = change;
    this.#head = (this.#head + 1) % this.#capacity;
  }

  /** The changes after `revision` in order; null when some of them are forgotten. */
  since(revision: Revision): readonly Change[] | null {
    if (isAfter(this.#floor, revision)) return null;
    const newestFirst: Change[] = [];
    for (let i = this.#changes.length - 1; i >= 0; i--) {
      const change = this.#changes[(this.#head + i) % this.#changes.length];
      if (change === undefined || !isAfter(change.fact, revision)) break;
      newestFirst.push(change);
    }
    return newestFirst.reverse();
  }

  /**
   * Replaces the changes with copies. The ids of deleted records are scattered over the heap, where
   * each keeps an otherwise empty page in use, because the collector does not move objects.
   */
  compact(): void {
    this.#changes = JSON.parse(JSON.stringify(this.#changes));
  }

  /** Forgets everything: the state was replaced. */
  reset(start: Revision): void {
    this.#changes = [];
    this.#head = 0;
    this.#floor = start;
    this.#newest = start;
  }
}
