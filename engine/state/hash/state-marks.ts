import type { Index } from "../../model/ids.ts";

/** A state hash at a log index. Index 0 means that none was recorded yet. */
export type StateMark = { readonly index: Index; readonly hash: string };

const ENTRIES_PER_MARK = 256;
/** Covers a few seconds of a busy cluster: the maximum lag between two nodes that are compared. */
const MARKS_MAX = 1_024;

/**
 * The state hash at every 256th index. All nodes record the same indexes, so they can be compared
 * even if one lags.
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

  /** Undefined if the index is not yet reached, not a checkpoint, or too old. */
  hashAt(index: Index): string | undefined {
    return this.#hashes.get(index);
  }
}
