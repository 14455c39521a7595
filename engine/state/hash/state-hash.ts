import { hexOf } from "./record-hash.ts";
import type { HashLanes, RecordHash } from "./record-hasher.ts";

/**
 * The sum of the hashes of all records, modulo 2^32 in each lane: independent of their order, so
 * replacing a record costs one subtraction and one addition however large the state is. Mutable;
 * owned by the state store.
 */
export class StateHash {
  #low = 0;
  #high = 0;
  /** Grows with every change of a record. */
  changes = 0;
  /** The sum over all records. */
  valueBytes = 0;

  add(record: RecordHash): void {
    this.valueBytes += record.valueBytes;
    this.changes += 1;
    this.#low = (this.#low + record.low) | 0;
    this.#high = (this.#high + record.high) | 0;
  }

  subtract(record: RecordHash): void {
    this.valueBytes -= record.valueBytes;
    this.changes += 1;
    this.#low = (this.#low - record.low) | 0;
    this.#high = (this.#high - record.high) | 0;
  }

  /** Hex of this sum and one more record. */
  hexWith(record: HashLanes): string {
    return hexOf({
      low: (this.#low + record.low) | 0,
      high: (this.#high + record.high) | 0,
    });
  }
}
