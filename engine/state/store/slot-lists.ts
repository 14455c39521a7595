/** There is no such place. */
export const NOWHERE = -1;

/**
 * Lists of places, each in the order in which its places were appended, linked both ways: taking one
 * out costs the same wherever it is, and a gap costs nothing. In numbers only, 8 B a place. Mutable.
 */
export class SlotLists {
  /** Places are kept plus one, so that fresh memory says as it is that there is none. */
  readonly #oldest: Int32Array;
  readonly #newest: Int32Array;
  /** By place: its neighbours. */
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

  olderThan(place: number): number {
    return (this.#older[place] ?? 0) - 1;
  }

  newerThan(place: number): number {
    return (this.#newer[place] ?? 0) - 1;
  }

  /** A place that is in no list. */
  append(list: number, place: number): void {
    if (place >= this.#older.length) {
      this.#older = grown(this.#older, place);
      this.#newer = grown(this.#newer, place);
    }
    const newest = this.#newest[list] ?? 0;
    this.#older[place] = newest;
    this.#newer[place] = 0;
    if (newest === 0) this.#oldest[list] = place + 1;
    else this.#newer[newest - 1] = place + 1;
    this.#newest[list] = place + 1;
  }

  /** A place that is in this list. */
  remove(list: number, place: number): void {
    const older = this.#older[place] ?? 0;
    const newer = this.#newer[place] ?? 0;
    if (older === 0) this.#oldest[list] = newer;
    else this.#newer[older - 1] = newer;
    if (newer === 0) this.#newest[list] = older;
    else this.#older[newer - 1] = older;
  }
}

function grown(places: Int32Array, place: number): Int32Array<ArrayBuffer> {
  const copy = new Int32Array(Math.max(place + 1, places.length * 2));
  copy.set(places);
  return copy;
}
