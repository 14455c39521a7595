import type { JobId } from "../../model/ids.ts";
import { NO_SLOT, SlotLists } from "./slot-lists.ts";

const ALPHABET_BITS = 5;
const PREFIX_LENGTH = 3;
const BUCKETS = 2 ** (ALPHABET_BITS * PREFIX_LENGTH);

/**
 * Job slots, bucketed by the first three characters of the id: a prefix lookup reads about n /
 * 32,768 ids, at 8 B per job. Mutable; owned by the state store.
 */
export class PrefixIndex {
  readonly #idAt: (slot: number) => JobId;
  readonly #buckets = new SlotLists(BUCKETS);

  constructor(idAt: (slot: number) => JobId) {
    this.#idAt = idAt;
  }

  add(id: JobId, slot: number): void {
    this.#buckets.append(bucketOf(id), slot);
  }

  /** The slot must be the one that the id was added with. */
  remove(id: JobId, slot: number): void {
    this.#buckets.remove(bucketOf(id), slot);
  }

  /** Newest first within three leading characters; at most `limit`. */
  findByPrefix(prefix: string, limit: number): readonly JobId[] {
    const found: JobId[] = [];
    const { first, count } = bucketsOf(prefix);
    for (let bucket = first; bucket < first + count && found.length < limit; bucket++) {
      let slot = this.#buckets.newest(bucket);
      while (slot !== NO_SLOT && found.length < limit) {
        const id = this.#idAt(slot);
        if (id.startsWith(prefix)) found.push(id);
        slot = this.#buckets.olderThan(slot);
      }
    }
    return found;
  }
}

function bucketOf(id: string): number {
  let bucket = 0;
  for (let i = 0; i < PREFIX_LENGTH; i++) bucket = (bucket << ALPHABET_BITS) | digitOf(id, i);
  return bucket;
}

/** A short prefix covers a run of buckets. */
function bucketsOf(prefix: string): { readonly first: number; readonly count: number } {
  const missing = Math.max(0, PREFIX_LENGTH - prefix.length);
  return { first: bucketOf(prefix), count: 2 ** (ALPHABET_BITS * missing) };
}

/** Any mapping to 0–31 will do, as ids are compared in full; missing characters count as 0. */
function digitOf(text: string, position: number): number {
  if (position >= text.length) return 0;
  const code = text.charCodeAt(position);
  return (code < 58 ? code - 48 : code - 87) & 31;
}
