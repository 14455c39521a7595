import { assert } from "../../lib/assert.ts";

const SHARD_BITS = 8;
const SHARDS = 2 ** SHARD_BITS;
const SLOTS_FIRST = 8;
/** A bucket is a hash followed by the record's slot plus one; 0 means free. */
const BUCKET_WORDS = 2;

type Shard = { buckets: Int32Array; count: number };

/**
 * Maps ids to table slots with open-addressing hash tables in typed arrays, at most half full. It
 * is sharded so that resizing never blocks the event loop for long.
 *
 * Clients choose the ids, so each process uses a random `seed` to prevent hash flooding. The seed
 * affects only speed.
 */
export class SlotIndex {
  readonly #idAt: (slot: number) => string;
  readonly #words: Int32Array;
  readonly #shards: Shard[] = new Array<Shard>(SHARDS).fill(EMPTY);

  constructor(idAt: (slot: number) => string, seed: number) {
    this.#idAt = idAt;
    this.#words = wordsOf(seed);
  }

  find(id: string): number | null {
    const hash = hashId(id, this.#words);
    const { buckets } = this.#shardOf(hash);
    const last = buckets.length - BUCKET_WORDS;
    if (last < 0) return null;
    for (let at = firstBucket(hash, buckets); ; at = at === last ? 0 : at + BUCKET_WORDS) {
      const slot = (buckets[at + 1] ?? 0) - 1;
      if (slot < 0) return null;
      if (buckets[at] === hash && this.#idAt(slot) === id) return slot;
    }
  }

  /** The id must not be present. */
  add(id: string, slot: number): void {
    const hash = hashId(id, this.#words);
    const shard = this.#shardToFill(hash);
    if (shard.count * 2 * BUCKET_WORDS >= shard.buckets.length) grow(shard);
    put(shard.buckets, hash, slot + 1);
    shard.count += 1;
  }

  /** The id must be present, and its record must still be in the table. Returns its slot. */
  remove(id: string): number {
    const hash = hashId(id, this.#words);
    const shard = this.#shardOf(hash);
    const { buckets } = shard;
    const last = buckets.length - BUCKET_WORDS;
    assert(last >= 0, "a removed id exists");
    for (let at = firstBucket(hash, buckets); ; at = at === last ? 0 : at + BUCKET_WORDS) {
      const slot = (buckets[at + 1] ?? 0) - 1;
      assert(slot >= 0, "a removed id exists");
      if (buckets[at] !== hash || this.#idAt(slot) !== id) continue;
      clear(buckets, at);
      shard.count -= 1;
      return slot;
    }
  }

  #shardOf(hash: number): Shard {
    return this.#shards[hash >>> (32 - SHARD_BITS)] ?? EMPTY;
  }

  #shardToFill(hash: number): Shard {
    const shard = this.#shardOf(hash);
    if (shard !== EMPTY) return shard;
    const fresh = { buckets: EMPTY.buckets, count: 0 };
    this.#shards[hash >>> (32 - SHARD_BITS)] = fresh;
    return fresh;
  }
}

/** Shared by all empty shards: most states are small, and one is created at every start. */
const EMPTY: Shard = { buckets: new Int32Array(0), count: 0 };

function grow(shard: Shard): void {
  const before = shard.buckets;
  shard.buckets = new Int32Array(Math.max(SLOTS_FIRST * BUCKET_WORDS, before.length * 2));
  for (let at = 0; at < before.length; at += BUCKET_WORDS) {
    const stored = before[at + 1] ?? 0;
    if (stored !== 0) put(shard.buckets, before[at] ?? 0, stored);
  }
}

function put(buckets: Int32Array, hash: number, stored: number): void {
  const last = buckets.length - BUCKET_WORDS;
  let at = firstBucket(hash, buckets);
  while (buckets[at + 1] !== 0) at = at === last ? 0 : at + BUCKET_WORDS;
  buckets[at] = hash;
  buckets[at + 1] = stored;
}

/**
 * Backward-shift deletion. It leaves no tombstones, so lookups stay as short as in a new table
 * after millions of removals.
 */
function clear(buckets: Int32Array, freed: number): void {
  const mask = buckets.length - 1;
  let hole = freed;
  for (
    let at = (hole + BUCKET_WORDS) & mask;
    buckets[at + 1] !== 0;
    at = (at + BUCKET_WORDS) & mask
  ) {
    const hash = buckets[at] ?? 0;
    const probeDistance = (at - firstBucket(hash, buckets)) & mask;
    if (probeDistance < ((at - hole) & mask)) continue;
    buckets[hole] = hash;
    buckets[hole + 1] = buckets[at + 1] ?? 0;
    hole = at;
  }
  buckets[hole + 1] = 0;
}

/** The table size is a power of two. */
const firstBucket = (hash: number, buckets: Int32Array): number =>
  (hash << 1) & (buckets.length - 1);

const CODE_BITS = 7;
/** A job id has 12 characters and an attempt id a few more. Longer ids wrap around. */
const POSITIONS = 16;

/**
 * Tabulation hashing: a random word for each character at each position. Two ids collide by chance
 * only, whatever they have in common.
 */
function hashId(id: string, words: Int32Array): number {
  let hash = id.length;
  for (let i = 0; i < id.length; i++) {
    const position = i & (POSITIONS - 1);
    hash ^= words[(position << CODE_BITS) | (id.charCodeAt(i) & (2 ** CODE_BITS - 1))] ?? 0;
  }
  return hash;
}

function wordsOf(seed: number): Int32Array {
  return new Int32Array(POSITIONS << CODE_BITS).map((_, i) => mixed(seed + i * 0x9e3779b9));
}

function mixed(number: number): number {
  let word = number | 0;
  word = Math.imul(word ^ (word >>> 16), 0x85ebca6b);
  word = Math.imul(word ^ (word >>> 13), 0xc2b2ae35);
  return word ^ (word >>> 16);
}
