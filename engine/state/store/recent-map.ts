import { isFull, type LimitName } from "../../model/limits.ts";

/**
 * Keeps at least the last `limit` entries, and fewer than twice as many. Old entries are dropped
 * together, because repeatedly deleting the oldest entry of a large Map is slow.
 */
export class RecentMap<K, V> {
  readonly #limit: LimitName;
  #young = new Map<K, V>();
  #old = new Map<K, V>();

  constructor(limit: LimitName) {
    this.#limit = limit;
  }

  get(key: K): V | undefined {
    return this.#young.get(key) ?? this.#old.get(key);
  }

  set(key: K, value: V): void {
    if (isFull(this.#limit, this.#young.size)) {
      this.#old = this.#young;
      this.#young = new Map();
    }
    this.#young.set(key, value);
  }

  delete(key: K): void {
    this.#young.delete(key);
    this.#old.delete(key);
  }
}
