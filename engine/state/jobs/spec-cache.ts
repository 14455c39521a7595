import { isFull } from "../../model/limits.ts";
import type { SpecRecord } from "../cluster-state.ts";

/**
 * Of the encoded specs; a decoded one is up to ten times as large. The specs of a node's live
 * attempts should fit, because the executor reads them at every turn.
 */
let bytesMax = 64 * 1024 * 1024;

/** Call it once, with the memory of the node. */
export function fitSpecCaches(memoryBytes: number): void {
  bytesMax = Math.min(bytesMax, memoryBytes / 128);
}

/** Values that are derived from specs. When it is full, the oldest is evicted. */
export class SpecCache<T> {
  readonly #values = new Map<SpecRecord, T>();
  #bytes = 0;

  get(record: SpecRecord): T | undefined {
    return this.#values.get(record);
  }

  /** The record must not be in the cache yet. */
  add(record: SpecRecord, value: T): void {
    this.#values.set(record, value);
    this.#bytes += record.bytes.length;
    for (const oldest of this.#values.keys()) {
      if (!isFull("decodedSpecs", this.#values.size - 1) && this.#bytes <= bytesMax) break;
      this.#values.delete(oldest);
      this.#bytes -= oldest.bytes.length;
    }
  }
}
