const CHUNK_MAX = 512;
const NO_LISTENER: (chunk: readonly unknown[]) => void = () => {};

/**
 * An ordered set in chunks of at most 512 items: O(log n) comparisons and one short move per
 * change, 8 B per item. Optimized for items that mostly arrive in order. Items are compared by
 * their `Key`. Mutable; must not be modified during iteration.
 */
export class SortedChunks<T extends Key, Key = T> {
  readonly #compare: (a: Key, b: Key) => number;
  readonly #onChange: (chunk: readonly T[]) => void;
  readonly #chunks: T[][] = [];
  #size = 0;

  constructor(
    compare: (a: Key, b: Key) => number,
    onChange: (chunk: readonly T[]) => void = NO_LISTENER,
  ) {
    this.#compare = compare;
    this.#onChange = onChange;
  }

  get size(): number {
    return this.#size;
  }

  first(): T | undefined {
    return this.#chunks[0]?.[0];
  }

  /** The item that has `count` items after it. */
  fromEnd(count: number): T | undefined {
    let left = count;
    for (let at = this.#chunks.length - 1; at >= 0; at--) {
      const chunk = this.#chunks[at] ?? [];
      if (left < chunk.length) return chunk.at(-1 - left);
      left -= chunk.length;
    }
    return undefined;
  }

  /** False if the item was already present. */
  insert(item: T): boolean {
    const newest = this.#chunks.at(-1)?.at(-1);
    if (newest !== undefined && this.#compare(newest, item) < 0) {
      this.#append(item);
      return true;
    }
    const at = this.#chunkFor(item);
    const chunk = this.#chunks[at];
    if (chunk === undefined) {
      this.#append(item);
      return true;
    }
    const position = this.#positionIn(chunk, item);
    const there = chunk[position];
    if (there !== undefined && this.#compare(there, item) === 0) return false;
    chunk.splice(position, 0, item);
    this.#size += 1;
    this.#onChange(chunk);
    if (chunk.length > CHUNK_MAX) this.#chunks.splice(at + 1, 0, chunk.splice(CHUNK_MAX >>> 1));
    return true;
  }

  /** False if the item was not present. */
  remove(item: Key): boolean {
    const at = this.#chunkFor(item);
    const chunk = this.#chunks[at];
    if (chunk === undefined) return false;
    const position = this.#positionIn(chunk, item);
    const there = chunk[position];
    if (there === undefined || this.#compare(there, item) !== 0) return false;
    chunk.splice(position, 1);
    this.#size -= 1;
    this.#onChange(chunk);
    if (chunk.length === 0) this.#chunks.splice(at, 1);
    return true;
  }

  *[Symbol.iterator](): IterableIterator<T> {
    for (const chunk of this.#chunks) yield* chunk;
  }

  /** All items, a few hundred at a time. */
  chunks(): Iterable<readonly T[]> {
    return this.#chunks;
  }

  /** The last item before `item`, which need not be present. */
  before(item: Key): T | undefined {
    const at = this.#chunkFor(item);
    const chunk = this.#chunks[at] ?? [];
    return chunk[this.#positionIn(chunk, item) - 1] ?? this.#chunks[at - 1]?.at(-1);
  }

  /** The first item after `item`, which need not be present. */
  after(item: Key): T | undefined {
    const at = this.#chunkFor(item);
    const chunk = this.#chunks[at] ?? [];
    const position = this.#positionIn(chunk, item);
    const there = chunk[position];
    if (there === undefined || this.#compare(there, item) > 0) return there;
    return chunk[position + 1] ?? this.#chunks[at + 1]?.[0];
  }

  /** The number of items before `item`, which need not be present. */
  countBefore(item: Key): number {
    const at = this.#chunkFor(item);
    let count = 0;
    for (let before = 0; before < at; before++) count += this.#chunks[before]?.length ?? 0;
    const chunk = this.#chunks[at];
    return chunk === undefined ? count : count + this.#positionIn(chunk, item);
  }

  /** A full last chunk is not split, so that ordered insertion wastes no space. */
  #append(item: T): void {
    const last = this.#chunks.at(-1);
    this.#size += 1;
    if (last === undefined || last.length >= CHUNK_MAX) {
      this.#chunks.push([item]);
      return;
    }
    last.push(item);
    this.#onChange(last);
  }

  /** The first chunk whose last item is not before `item`; past the end when there is none. */
  #chunkFor(item: Key): number {
    let low = 0;
    let high = this.#chunks.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const last = this.#chunks[middle]?.at(-1);
      if (last !== undefined && this.#compare(last, item) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #positionIn(chunk: readonly T[], item: Key): number {
    let low = 0;
    let high = chunk.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const there = chunk[middle];
      if (there !== undefined && this.#compare(there, item) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
