import { assert } from "../../lib/assert.ts";

const SHARD_BITS = 8;
const SHARDS = 2 ** SHARD_BITS;
const SLOTS_FIRST = 8;
/** A slot is a hash and, after it, a place plus one; 0 = free. */
const SLOT_WORDS = 2;

type Shard = { slots: Int32Array; count: number };

/**
 * Finds the places of a table by the ids that are there: hash tables with open addressing, at most
 * half full, in numbers only. Many small ones, so that growing holds nobody up: one table for
 * 800,000 ids would take 50 ms and more to double.
 *
 * Clients choose the ids. Who knew the hashes could send many ids of one slot and make every lookup
 * walk past them all, so each process draws its own `seed`; nothing but speed depends on it.
 */
export class SlotIndex {
  readonly #idAt: (place: number) => string;
  readonly #words: Int32Array;
  readonly #shards: Shard[] = new Array<Shard>(SHARDS).fill(EMPTY);

  constructor(idAt: (place: number) => string, seed: number) {
    this.#idAt = idAt;
    this.#words = wordsOf(seed);
  }

  find(id: string): number | null {
    const hash = hashOf(id, this.#words);
    const { slots } = this.#shardOf(hash);
    const last = slots.length - SLOT_WORDS;
    if (last < 0) return null;
    for (let at = firstSlot(hash, slots); ; at = at === last ? 0 : at + SLOT_WORDS) {
      const place = (slots[at + 1] ?? 0) - 1;
      if (place < 0) return null;
      if (slots[at] === hash && this.#idAt(place) === id) return place;
    }
  }

  /** An id that is not in it yet. */
  add(id: string, place: number): void {
    const hash = hashOf(id, this.#words);
    const shard = this.#shardToFill(hash);
    if (shard.count * 2 * SLOT_WORDS >= shard.slots.length) grow(shard);
    put(shard.slots, hash, place + 1);
    shard.count += 1;
  }

  /** An id that is in it; returns its place, whose record must still be there. */
  remove(id: string): number {
    const hash = hashOf(id, this.#words);
    const shard = this.#shardOf(hash);
    const { slots } = shard;
    const last = slots.length - SLOT_WORDS;
    assert(last >= 0, "an id that is removed was there");
    for (let at = firstSlot(hash, slots); ; at = at === last ? 0 : at + SLOT_WORDS) {
      const place = (slots[at + 1] ?? 0) - 1;
      assert(place >= 0, "an id that is removed was there");
      if (slots[at] !== hash || this.#idAt(place) !== id) continue;
      clear(slots, at);
      shard.count -= 1;
      return place;
    }
  }

  #shardOf(hash: number): Shard {
    return this.#shards[hash >>> (32 - SHARD_BITS)] ?? EMPTY;
  }

  #shardToFill(hash: number): Shard {
    const shard = this.#shardOf(hash);
    if (shard !== EMPTY) return shard;
    const fresh = { slots: EMPTY.slots, count: 0 };
    this.#shards[hash >>> (32 - SHARD_BITS)] = fresh;
    return fresh;
  }
}

/** Stands for every shard that has no id yet: most states are small, and are made at every start. */
const EMPTY: Shard = { slots: new Int32Array(0), count: 0 };

function grow(shard: Shard): void {
  const before = shard.slots;
  shard.slots = new Int32Array(Math.max(SLOTS_FIRST * SLOT_WORDS, before.length * 2));
  for (let at = 0; at < before.length; at += SLOT_WORDS) {
    const stored = before[at + 1] ?? 0;
    if (stored !== 0) put(shard.slots, before[at] ?? 0, stored);
  }
}

function put(slots: Int32Array, hash: number, stored: number): void {
  const last = slots.length - SLOT_WORDS;
  let at = firstSlot(hash, slots);
  while (slots[at + 1] !== 0) at = at === last ? 0 : at + SLOT_WORDS;
  slots[at] = hash;
  slots[at + 1] = stored;
}

/**
 * Frees a slot, and moves up who was put behind it for want of room: so no mark is left where an id
 * was, and a table through which millions pass stays as short to search as a new one.
 */
function clear(slots: Int32Array, freed: number): void {
  const mask = slots.length - 1;
  let hole = freed;
  for (let at = (hole + SLOT_WORDS) & mask; slots[at + 1] !== 0; at = (at + SLOT_WORDS) & mask) {
    const hash = slots[at] ?? 0;
    const wayFromHome = (at - firstSlot(hash, slots)) & mask;
    if (wayFromHome < ((at - hole) & mask)) continue;
    slots[hole] = hash;
    slots[hole + 1] = slots[at + 1] ?? 0;
    hole = at;
  }
  slots[hole + 1] = 0;
}

/** The number of slots is a power of two. */
const firstSlot = (hash: number, slots: Int32Array): number => (hash << 1) & (slots.length - 1);

const CODE_BITS = 7;
/** An id has 12 characters, that of an attempt a few more; longer ones begin again. */
const POSITIONS = 16;

/**
 * Tabulation hashing: a random word for each character at each position. Two ids collide by chance
 * only, whatever they have in common.
 */
function hashOf(id: string, words: Int32Array): number {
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
