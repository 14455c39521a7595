import type { Index } from "../../model/ids.ts";
import type { SnapshotCreated } from "../../raft/types.ts";
import { LogTail } from "../log-tail.ts";

const MIB = 1024 ** 2;
/** Limit on the retained log. Equals the largest default snapshot threshold of a member. */
const KEEP_BYTES_MAX = 128 * MIB;
/** A member that is slow must not fill the disks of the others. */
const SERVE_ENTRIES_MAX = 1_000_000;
const SERVE_BYTES_MAX = 1024 * MIB;

/**
 * Decides how much log to keep behind a snapshot: a fixed number of entries, and more for a live
 * member that needs them. Fewer large entries are kept, or they would use ten times the space.
 */
export class LogCut {
  readonly #keepEntries: number;
  readonly #kept = new LogTail(KEEP_BYTES_MAX);
  readonly #served = new LogTail(SERVE_BYTES_MAX);

  constructor(keepEntries: number) {
    this.#keepEntries = keepEntries;
  }

  /** Records the bytes applied up to `index`. */
  note(index: Index, bytes: number): void {
    this.#kept.note(index, bytes);
    this.#served.note(index, bytes);
  }

  before(snapshotIndex: Index): Pick<SnapshotCreated, "keepFrom" | "serveFrom"> {
    return {
      keepFrom: firstOf(snapshotIndex, this.#keepEntries, this.#kept),
      serveFrom: firstOf(snapshotIndex, SERVE_ENTRIES_MAX, this.#served),
    };
  }
}

/**
 * Uses the entry count alone until enough bytes have been applied since startup, because the sizes
 * of older entries are unknown.
 */
const firstOf = (snapshotIndex: Index, entries: number, tail: LogTail): Index =>
  Math.max(1, snapshotIndex + 1 - entries, tail.firstIndex ?? 1) as Index;
