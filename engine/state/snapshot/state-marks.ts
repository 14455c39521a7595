import type { Index } from "../../model/ids.ts";

/** What the state of a node was at an index of the log. Index 0: none was noted yet. */
export type StateMark = { readonly index: Index; readonly hash: string };

const ENTRIES_PER_MARK = 256;
/** Some seconds of a busy cluster: so far apart may two nodes be that are compared. */
const MARKS_MAX = 1_024;

/**
 * The hashes of one state at every 256th index. All nodes note the same indexes, so that they can
 * be compared without being equally far.
 */
export class StateMarks {
  readonly #hashes = new Map<Index, string>();
  newest: StateMark = { index: 0 as Index, hash: "" };

  /** Call it before each entry is applied. */
  pass(index: Index, hash: () => string): void {
    if (index % ENTRIES_PER_MARK !== 0) return;
    this.newest = { index, hash: hash() };
    this.#hashes.set(index, this.newest.hash);
    const [oldest] = this.#hashes.keys();
    if (oldest !== undefined && this.#hashes.size > MARKS_MAX) this.#hashes.delete(oldest);
  }

  /** Undefined: not that far yet, not noted, or too long ago. */
  hashAt(index: Index): string | undefined {
    return this.#hashes.get(index);
  }
}
