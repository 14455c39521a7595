import { assert } from "../../lib/assert.ts";
import { SlotIndex } from "./slot-index.ts";
import { NOWHERE, SlotLists } from "./slot-lists.ts";

const CHUNK_BITS = 9;
const CHUNK_MASK = 2 ** CHUNK_BITS - 1;

/**
 * Records by id, iterated in the order in which they were first set. A record has a place as long as
 * it is there, also when it is replaced; then the next new one gets that place. So there are never
 * more places than there were records at one time, however many come and go. Mutable; owned by the
 * state store.
 *
 * Instead of one Map: its garbage collector reads all of a Map, or of an array, in which a single
 * reference has changed, and holds the loop meanwhile: 30 ms with a million records. Here it reads
 * the chunks that have changed; the index and the order have no references at all.
 */
export class RecordTable<K extends string, R extends { readonly id: K }>
  implements ReadonlyMap<K, R>
{
  readonly #chunks: (R | undefined)[][] = [];
  readonly #index: SlotIndex;
  readonly #order = new SlotLists(1);
  /** Places that records have left. */
  readonly #free: number[] = [];
  #size = 0;

  constructor(seed = 0) {
    this.#index = new SlotIndex((place) => this.at(place).id, seed);
  }

  get size(): number {
    return this.#size;
  }

  /** `NOWHERE` when it is empty, as for the next three beyond the end. */
  get oldest(): number {
    return this.#order.oldest(0);
  }

  get newest(): number {
    return this.#order.newest(0);
  }

  olderThan(place: number): number {
    return this.#order.olderThan(place);
  }

  newerThan(place: number): number {
    return this.#order.newerThan(place);
  }

  at(place: number): R {
    const record = this.#chunks[place >>> CHUNK_BITS]?.[place & CHUNK_MASK];
    assert(record !== undefined, "a place in use has its record");
    return record;
  }

  placeOf(id: K): number | null {
    return this.#index.find(id);
  }

  get(id: K): R | undefined {
    const place = this.#index.find(id);
    return place === null ? undefined : this.at(place);
  }

  has(id: K): boolean {
    return this.#index.find(id) !== null;
  }

  /** Returns its place. */
  set(record: R): number {
    const known = this.#index.find(record.id);
    const place = known ?? this.#free.pop() ?? this.#size;
    const chunk = place >>> CHUNK_BITS;
    if (chunk === this.#chunks.length) this.#chunks.push([]);
    const records = this.#chunks[chunk];
    assert(records !== undefined, "places have no gaps");
    records[place & CHUNK_MASK] = record;
    if (known === null) {
      this.#size += 1;
      this.#index.add(record.id, place);
      this.#order.append(0, place);
    }
    return place;
  }

  /** A record that is there. Returns the place that it had. */
  remove(id: K): number {
    const place = this.#index.remove(id);
    const records = this.#chunks[place >>> CHUNK_BITS];
    assert(records !== undefined, "a place in use has its chunk");
    records[place & CHUNK_MASK] = undefined;
    this.#order.remove(0, place);
    this.#free.push(place);
    this.#size -= 1;
    return place;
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

  /** Meanwhile no record may go but the one that was given last; the same for `newestFirst`. */
  *values(): MapIterator<R> {
    for (let place = this.oldest; place !== NOWHERE; ) {
      const next = this.newerThan(place);
      yield this.at(place);
      place = next;
    }
  }

  /** From this place on. */
  *newestFirst(first: number): IterableIterator<R> {
    for (let place = first; place !== NOWHERE; ) {
      const next = this.olderThan(place);
      yield this.at(place);
      place = next;
    }
  }
}
