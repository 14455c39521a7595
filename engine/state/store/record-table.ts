import { assert } from "../../lib/assert.ts";
import { SlotIndex } from "./slot-index.ts";
import { NO_SLOT, SlotLists } from "./slot-lists.ts";

const CHUNK_BITS = 9;
const CHUNK_MASK = 2 ** CHUNK_BITS - 1;

/**
 * Records by id, iterated in insertion order. A record keeps its slot until it is removed, and
 * freed slots are reused, so the table never exceeds its peak number of records. Mutable; owned by
 * the state store.
 *
 * A single Map is not used because the garbage collector rescans a whole Map or array when one
 * reference in it changes, which blocks the event loop. Here it rescans only the changed chunks;
 * the index and the order hold no references.
 */
export class RecordTable<K extends string, R extends { readonly id: K }>
  implements ReadonlyMap<K, R>
{
  readonly #chunks: (R | undefined)[][] = [];
  readonly #index: SlotIndex;
  readonly #order = new SlotLists(1);
  /** Slots freed by removed records. */
  readonly #free: number[] = [];
  #size = 0;

  constructor(seed = 0) {
    this.#index = new SlotIndex((slot) => this.at(slot).id, seed);
  }

  get size(): number {
    return this.#size;
  }

  /** `NO_SLOT` if the table is empty. The next three methods return it past the end. */
  get oldest(): number {
    return this.#order.oldest(0);
  }

  get newest(): number {
    return this.#order.newest(0);
  }

  olderThan(slot: number): number {
    return this.#order.olderThan(slot);
  }

  newerThan(slot: number): number {
    return this.#order.newerThan(slot);
  }

  at(slot: number): R {
    const record = this.#chunks[slot >>> CHUNK_BITS]?.[slot & CHUNK_MASK];
    assert(record !== undefined, "a slot in use has its record");
    return record;
  }

  slotOf(id: K): number | null {
    return this.#index.find(id);
  }

  get(id: K): R | undefined {
    const slot = this.#index.find(id);
    return slot === null ? undefined : this.at(slot);
  }

  has(id: K): boolean {
    return this.#index.find(id) !== null;
  }

  /** Returns the record's slot. */
  set(record: R): number {
    const known = this.#index.find(record.id);
    const slot = known ?? this.#free.pop() ?? this.#size;
    const chunk = slot >>> CHUNK_BITS;
    if (chunk === this.#chunks.length) this.#chunks.push([]);
    const records = this.#chunks[chunk];
    assert(records !== undefined, "slots have no gaps");
    records[slot & CHUNK_MASK] = record;
    if (known === null) {
      this.#size += 1;
      this.#index.add(record.id, slot);
      this.#order.append(0, slot);
    }
    return slot;
  }

  /** The record must exist. Returns its former slot. */
  remove(id: K): number {
    const slot = this.#index.remove(id);
    const records = this.#chunks[slot >>> CHUNK_BITS];
    assert(records !== undefined, "a slot in use has its chunk");
    records[slot & CHUNK_MASK] = undefined;
    this.#order.remove(0, slot);
    this.#free.push(slot);
    this.#size -= 1;
    return slot;
  }

  forEach(visit: (record: R, id: K, table: ReadonlyMap<K, R>) => void): void {
    for (const record of this.values()) visit(record, record.id, this);
  }

  *[Symbol.iterator](): MapIterator<[K, R]> {
    for (const record of this.values()) yield [record.id, record];
  }

  entries(): MapIterator<[K, R]> {
    return this[Symbol.iterator]();
  }

  *keys(): MapIterator<K> {
    for (const record of this.values()) yield record.id;
  }

  /** During iteration, only the last returned record may be removed. Also true of `newestFirst`. */
  *values(): MapIterator<R> {
    for (let slot = this.oldest; slot !== NO_SLOT;) {
      const next = this.newerThan(slot);
      yield this.at(slot);
      slot = next;
    }
  }

  /** Starts at this slot. */
  *newestFirst(first: number): IterableIterator<R> {
    for (let slot = first; slot !== NO_SLOT;) {
      const next = this.olderThan(slot);
      yield this.at(slot);
      slot = next;
    }
  }
}
