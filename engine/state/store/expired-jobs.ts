import { assert } from "../../lib/assert.ts";
import { BASE32, JOB_ID_LENGTH, type JobId, type UnixMillis } from "../../model/ids.ts";
import { isFull } from "../../model/limits.ts";
import type { JobReason, JobState } from "../cluster-state.ts";
import type { RunRecord } from "../jobs/rerun-fields.ts";
import { SlotIndex } from "./slot-index.ts";

/** Why a job was deleted: its age, lack of capacity (`room`), or a user's request. */
export type ExpiryRule = "age" | "room" | "request";

/** Whether a deleted job had files or a result. It is not recorded below `V1_LEVEL`. */
export type Outputs = "unknown" | "none" | "some";

/** The tombstone of a deleted job: enough to resolve dependencies and to prevent a second run. */
export type ExpiredJob = {
  readonly id: JobId;
  readonly state: JobState;
  readonly reason: JobReason;
  readonly exitCode: number | null;
  readonly signal: string;
  readonly rule: ExpiryRule;
  /** Its owner; empty if it expired below `ACCESS_LEVEL`. */
  readonly principal: string;
  readonly outputs: Outputs;
  /** It needed an approval, or was held back by a job that did. */
  readonly isGated: boolean;
  /** Set for a rerun, and for an element that has one. Below `LINEAGE_LEVEL`, not for all. */
  readonly link?: RunLink;
  /** Set from `LINEAGE_LEVEL` on if it is a rerun, or a rerun concerns it. */
  readonly run?: RunRecord;
  readonly removedAt: UnixMillis;
  /** Half of the spec's hash, to detect a different spec submitted under the same id. */
  readonly specHash: number;
  /** Its position in submission order, so that a list can resume after a deleted job. */
  readonly ordinal: number;
};

/** The run that a job repeated, or the array of an element. A partial job had only some elements. */
export type RunLink = { readonly earlier: JobId; readonly isPartial: boolean };

/** There are few distinct values, so each is stored once. */
type End = Omit<ExpiredJob, "id" | "link" | "run" | "removedAt" | "specHash" | "ordinal">;

const CHUNK_BITS = 9;
const CHUNK_SIZE = 2 ** CHUNK_BITS;
const CHUNK_MASK = CHUNK_SIZE - 1;
/** Records are numbered sequentially, and their slots wrap around. */
const SLOTS = 2 ** 21;
/** Beyond this number, even a tombstone that a stored run refers to is evicted. */
export const TOMBSTONES_MAX = SLOTS - 2 * CHUNK_SIZE;

type Chunk = {
  /** An id is 60 bits: two halves. */
  readonly ids: Int32Array;
  readonly specHashes: Int32Array;
  readonly removedAt: Float64Array;
  readonly ordinals: Float64Array;
  readonly ends: End[];
  /** By position in the chunk; few tombstones have one. */
  readonly lineages: Map<number, Pick<ExpiredJob, "link" | "run">>;
};

/**
 * The most recent tombstones, in columns: about 60 B each, including the index. First in, first
 * out. Written data is never overwritten, so a snapshot can read it during changes. Holds fewer
 * than `SLOTS` records. Mutable; owned by the state store.
 */
export class ExpiredJobs {
  readonly #chunks: (Chunk | undefined)[] = [];
  readonly #index: SlotIndex;
  readonly #ends = new Map<string, End>();
  readonly #reruns = new Map<JobId, JobId[]>();
  #last: End | null = null;
  #first = 0;
  #next = 0;

  constructor(seed = 0) {
    this.#index = new SlotIndex((slot) => idAt(this.#chunks, slot), seed);
  }

  get size(): number {
    return this.#next - this.#first;
  }

  get(id: JobId): ExpiredJob | undefined {
    const slot = this.#index.find(id);
    return slot === null ? undefined : recordAt(this.#chunks, slot);
  }

  /** The tombstones that link to this job. */
  rerunsOf(id: JobId): readonly JobId[] {
    return this.#reruns.get(id) ?? [];
  }

  /** The job must not be present. */
  add(job: ExpiredJob): void {
    const slot = this.#next % SLOTS;
    const at = slot & CHUNK_MASK;
    const chunk = (at === 0 ? undefined : this.#chunks[slot >>> CHUNK_BITS]) ?? newChunk();
    this.#chunks[slot >>> CHUNK_BITS] = chunk;
    chunk.ids[2 * at] = halfOf(job.id, 0);
    chunk.ids[2 * at + 1] = halfOf(job.id, HALF_LENGTH);
    chunk.specHashes[at] = job.specHash;
    chunk.removedAt[at] = job.removedAt;
    chunk.ordinals[at] = job.ordinal;
    chunk.ends[at] = this.#shared(job);
    const { link, run } = job;
    if (link ?? run) chunk.lineages.set(at, { ...(link && { link }), ...(run && { run }) });
    if (link && this.#reruns.get(link.earlier)?.push(job.id) === undefined) {
      this.#reruns.set(link.earlier, [job.id]);
    }
    this.#next += 1;
    this.#index.add(job.id, slot);
  }

  /** Returns the removed tombstone. */
  removeOldest(): ExpiredJob {
    const slot = this.#first % SLOTS;
    const job = recordAt(this.#chunks, slot);
    this.#index.remove(job.id);
    if (job.link !== undefined) {
      const others = this.rerunsOf(job.link.earlier).slice(1);
      if (others.length === 0) this.#reruns.delete(job.link.earlier);
      else this.#reruns.set(job.link.earlier, others);
    }
    this.#first += 1;
    if ((slot & CHUNK_MASK) === CHUNK_MASK) this.#chunks[slot >>> CHUNK_BITS] = undefined;
    return job;
  }

  /** All current tombstones, oldest first, unaffected by later changes. */
  frozen(): Generator<ExpiredJob> {
    return expiredJobsBetween([...this.#chunks], this.#first, this.#next);
  }

  #shared({ state, reason, exitCode, signal, rule, principal, outputs, isGated }: End): End {
    const last = this.#last;
    // Most jobs end like the previous one, and comparing is much cheaper than a lookup.
    if (
      last?.state === state &&
      last.reason === reason &&
      last.exitCode === exitCode &&
      last.signal === signal &&
      last.rule === rule &&
      last.principal === principal &&
      last.outputs === outputs &&
      last.isGated === isGated
    ) {
      return last;
    }
    this.#last = this.#find({ state, reason, exitCode, signal, rule, principal, outputs, isGated });
    return this.#last;
  }

  #find(end: End): End {
    const { state, reason, exitCode, signal, rule, principal, outputs, isGated } = end;
    const key = `${state} ${reason} ${exitCode} ${rule} ${outputs} ${isGated} ${principal} ${signal}`;
    const known = this.#ends.get(key);
    if (known !== undefined) return known;
    if (!isFull("internedEnds", this.#ends.size)) this.#ends.set(key, end);
    return end;
  }
}

const newChunk = (): Chunk => ({
  ids: new Int32Array(2 * CHUNK_SIZE),
  specHashes: new Int32Array(CHUNK_SIZE),
  removedAt: new Float64Array(CHUNK_SIZE),
  ordinals: new Float64Array(CHUNK_SIZE),
  ends: [],
  lineages: new Map(),
});

type Chunks = readonly (Chunk | undefined)[];

function* expiredJobsBetween(chunks: Chunks, first: number, next: number): Generator<ExpiredJob> {
  for (let number = first; number < next; number++) yield recordAt(chunks, number % SLOTS);
}

function chunkForSlot(chunks: Chunks, slot: number): Chunk {
  const chunk = chunks[slot >>> CHUNK_BITS];
  assert(chunk !== undefined, "a slot in use has its chunk");
  return chunk;
}

function recordAt(chunks: Chunks, slot: number): ExpiredJob {
  const chunk = chunkForSlot(chunks, slot);
  const at = slot & CHUNK_MASK;
  const end = chunk.ends[at];
  assert(end !== undefined, "a slot in use has its record");
  return {
    ...end,
    ...chunk.lineages.get(at),
    id: idAt(chunks, slot),
    removedAt: (chunk.removedAt[at] ?? 0) as UnixMillis,
    specHash: chunk.specHashes[at] ?? 0,
    ordinal: chunk.ordinals[at] ?? 0,
  };
}

const HALF_LENGTH = JOB_ID_LENGTH / 2;
const LETTER_BITS = 5;
/** The value of each id character, by character code. */
const LETTERS = new Uint8Array(128);
for (let i = 0; i < BASE32.length; i++) LETTERS[BASE32.charCodeAt(i)] = i;
const LETTER_MASK = 2 ** LETTER_BITS - 1;

function idAt(chunks: Chunks, slot: number): JobId {
  const { ids } = chunkForSlot(chunks, slot);
  const at = 2 * (slot & CHUNK_MASK);
  return `${decodeIdHalf(ids[at] ?? 0)}${decodeIdHalf(ids[at + 1] ?? 0)}` as JobId;
}

function halfOf(id: JobId, from: number): number {
  let half = 0;
  for (let i = from; i < from + HALF_LENGTH; i++) {
    half = (half << LETTER_BITS) | (LETTERS[id.charCodeAt(i)] ?? 0);
  }
  return half;
}

function decodeIdHalf(half: number): string {
  let text = "";
  for (let i = HALF_LENGTH - 1; i >= 0; i--) {
    text += BASE32.charAt((half >>> (i * LETTER_BITS)) & LETTER_MASK);
  }
  return text;
}
