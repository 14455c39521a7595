/** The table is renewed after this many deletions, or as many as there are entries. */
const RENEW_AFTER = 256;

/**
 * A long-lived Map for short-lived entries. When JavaScriptCore gives a Map a new table, which
 * insertions and deletions alone can cause, the old table keeps a reference to the next. A young
 * collection then reaches most former entries and retains them until a full collection. With
 * proposals under load, that makes GC pauses four times as long.
 */
export class TransientMap<K, V> {
  #map = new Map<K, V>();
  #deletions = 0;

  get size(): number {
    return this.#map.size;
  }

  get(key: K): V | undefined {
    return this.#map.get(key);
  }

  set(key: K, value: V): void {
    this.#map.set(key, value);
  }

  /** Returns true if the key existed. */
  delete(key: K): boolean {
    if (!this.#map.delete(key)) return false;
    this.#deletions += 1;
    if (this.#deletions >= Math.max(RENEW_AFTER, this.#map.size)) {
      this.#map = new Map(this.#map);
      this.#deletions = 0;
    }
    return true;
  }

  clear(): void {
    this.#map = new Map();
    this.#deletions = 0;
  }

  /** Iterates in insertion order. Only the current entry may be deleted during iteration. */
  [Symbol.iterator](): MapIterator<[K, V]> {
    return this.#map[Symbol.iterator]();
  }
}
