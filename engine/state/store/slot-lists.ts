/** The absence of a slot. */
export const NO_SLOT = -1;

/**
 * Doubly linked lists of slots in append order, with constant-time removal. Stored in typed arrays
 * at 8 B per slot. Mutable.
 */
export class SlotLists {
  /** Slots are stored plus one, so that zeroed memory means none. */
  #oldest: Int32Array;
  #newest: Int32Array;
  /** The neighbors of each slot. */
  #older = new Int32Array(1024);
  #newer = new Int32Array(1024);

  constructor(listCount: number) {
    this.#oldest = new Int32Array(listCount);
    this.#newest = new Int32Array(listCount);
  }

  oldest(list: number): number {
    return (this.#oldest[list] ?? 0) - 1;
  }

  newest(list: number): number {
    return (this.#newest[list] ?? 0) - 1;
  }

  olderThan(slot: number): number {
    return (this.#older[slot] ?? 0) - 1;
  }

  newerThan(slot: number): number {
    return (this.#newer[slot] ?? 0) - 1;
  }

  /** The slot must not be in any list. */
  append(list: number, slot: number): void {
    if (slot >= this.#older.length) {
      this.#older = grown(this.#older, slot);
      this.#newer = grown(this.#newer, slot);
    }
    if (list >= this.#oldest.length) {
      this.#oldest = grown(this.#oldest, list);
      this.#newest = grown(this.#newest, list);
    }
    const newest = this.#newest[list] ?? 0;
    this.#older[slot] = newest;
    this.#newer[slot] = 0;
    if (newest === 0) this.#oldest[list] = slot + 1;
    else this.#newer[newest - 1] = slot + 1;
    this.#newest[list] = slot + 1;
  }

  /** The slot must be in this list. */
  remove(list: number, slot: number): void {
    const older = this.#older[slot] ?? 0;
    const newer = this.#newer[slot] ?? 0;
    if (older === 0) this.#oldest[list] = newer;
    else this.#newer[older - 1] = newer;
    if (newer === 0) this.#newest[list] = older;
    else this.#older[newer - 1] = older;
  }
}

function grown(slots: Int32Array, slot: number): Int32Array<ArrayBuffer> {
  const copy = new Int32Array(Math.max(slot + 1, slots.length * 2));
  copy.set(slots);
  return copy;
}
