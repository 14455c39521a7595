import type { JobId } from "../../model/ids.ts";
import { NOWHERE, SlotLists } from "./slot-lists.ts";

const ALPHABET_BITS = 5;
const PREFIX_LENGTH = 3;
const BUCKETS = 2 ** (ALPHABET_BITS * PREFIX_LENGTH);

/**
 * Job ids by the places of their records, in a list for each three first characters: a lookup by
 * prefix reads about n / 32,768 ids, for 8 B a job. Mutable; owned by the state store.
 */
export class PrefixIndex {
  readonly #idAt: (place: number) => JobId;
  readonly #buckets = new SlotLists(BUCKETS);

  constructor(idAt: (place: number) => JobId) {
    this.#idAt = idAt;
  }

  add(id: JobId, place: number): void {
    this.#buckets.append(bucketOf(id), place);
  }

  /** With the place with which it was added. */
  remove(id: JobId, place: number): void {
    this.#buckets.remove(bucketOf(id), place);
  }

  /** Newest first within three leading characters; at most `limit`. */
  findByPrefix(prefix: string, limit: number): readonly JobId[] {
    const found: JobId[] = [];
    const { first, count } = bucketsOf(prefix);
    for (let bucket = first; bucket < first + count && found.length < limit; bucket++) {
      this.#collect({ bucket, prefix, limit, found });
    }
    return found;
  }

  #collect(search: {
    readonly bucket: number;
    readonly prefix: string;
    readonly limit: number;
    readonly found: JobId[];
  }): void {
    let place = this.#buckets.newest(search.bucket);
    while (place !== NOWHERE && search.found.length < search.limit) {
      const id = this.#idAt(place);
      if (id.startsWith(search.prefix)) search.found.push(id);
      place = this.#buckets.olderThan(place);
    }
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
