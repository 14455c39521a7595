import { assert } from "../../lib/assert.ts";
import type { Index, JobId, PeerId, UnixMillis } from "../../model/ids.ts";
import type { Attempt } from "../cluster-state.ts";
import type { ExpiredJob } from "./expired-jobs.ts";
import type { KindRecords } from "./kind-table.ts";
import { ordinalOf } from "./pending-queue.ts";
import type { RecordTable } from "./record-table.ts";
import { NO_SLOT } from "./slot-lists.ts";
import { SortedChunks } from "./sorted-chunks.ts";
import type { StoredJob } from "./state-store.ts";

type KeptJob = { readonly job: StoredJob; readonly attempts: readonly Attempt[] };

export type SnapshotHead = {
  readonly featureLevel: number;
  readonly clusterId: string;
  readonly clusterName: string;
  readonly appliedIndex: Index;
  readonly appliedAt: UnixMillis;
  readonly nextPeerId: PeerId;
};

/** The last frame: record counts and the hash, to verify what was read. */
export type SnapshotEnd = {
  /** The count of each kind of feature level 1, in declaration order. */
  readonly firstKinds: readonly number[];
  readonly jobs: number;
  readonly attempts: number;
  readonly stateHash: string;
  /** The total count of all other kinds. */
  readonly others: number;
};

/** The live state that a walk reads. */
export type WalkSource = {
  readonly jobs: RecordTable<JobId, StoredJob>;
  /** The ordinal of the next submitted job. */
  readonly nextOrdinal: number;
  readonly attemptsOf: (job: StoredJob) => readonly Attempt[];
  /** Called when the walk no longer needs change notifications. */
  readonly onEnd: () => void;
};

/**
 * A copy-on-write iterator over all records as they were when the walk began. If a job changes or
 * is deleted before the walk reaches it, its old record is kept. Jobs submitted later are excluded.
 * Of the other kinds, the references are copied at the start, which is enough for immutable records.
 */
export class RecordWalk {
  readonly head: SnapshotHead;
  readonly end: SnapshotEnd;
  /** The records of each kind, in declaration order. */
  readonly kinds: readonly KindRecords[];
  readonly expired: Iterator<ExpiredJob>;
  /** The attempts of the job that `next` last returned. */
  attempts: readonly Attempt[] = [];
  readonly #source: WalkSource;
  /** Old records of jobs that the walk has not reached. */
  readonly #kept = new Map<JobId, KeptJob>();
  /** The kept jobs that were deleted from the state. */
  readonly #deleted = new SortedChunks<StoredJob>((a, b) => ordinalIn(a) - ordinalIn(b));
  /** The number of jobs not yet returned. */
  #left: number;
  /** The job that `next` last returned. */
  #last: StoredJob | null = null;
  /** The slot of the next job that still exists. */
  #slot: number;
  #isFinished = false;

  constructor(
    start: {
      readonly head: SnapshotHead;
      readonly end: SnapshotEnd;
      readonly kinds: readonly KindRecords[];
      readonly expired: Iterator<ExpiredJob>;
    },
    source: WalkSource,
  ) {
    this.head = start.head;
    this.end = start.end;
    this.kinds = start.kinds;
    this.expired = start.expired;
    this.#source = source;
    this.#slot = source.jobs.oldest;
    this.#left = source.jobs.size;
  }

  /** The number of old records currently kept. */
  get keptCount(): number {
    return this.#kept.size;
  }

  /** The ordinal of the first job submitted after the walk began. */
  get nextOrdinal(): number {
    return this.#source.nextOrdinal;
  }

  /** Call before a job or one of its attempts changes. */
  beforeChange(job: StoredJob): void {
    if (!this.#isAhead(job) || this.#kept.has(job.id)) return;
    this.#kept.set(job.id, { job, attempts: this.#source.attemptsOf(job) });
  }

  /** Call before a job and its attempts are deleted. */
  beforeRemoval(job: StoredJob): void {
    const { jobs } = this.#source;
    if (this.#slot !== NO_SLOT && jobs.at(this.#slot).id === job.id) {
      this.#slot = jobs.newerThan(this.#slot);
    }
    if (!this.#isAhead(job)) return;
    this.beforeChange(job);
    this.#deleted.insert(job);
  }

  /** The next job in the order of submission; null at the end. Allocates nothing for most jobs. */
  next(): StoredJob | null {
    assert(!this.#isFinished, "a finished walk is not read");
    const now = this.#takeNext();
    if (now === null) return null;
    this.#last = now;
    this.#left -= 1;
    const kept = this.#kept.size === 0 ? undefined : this.#kept.get(now.id);
    this.attempts = kept === undefined ? this.#source.attemptsOf(now) : kept.attempts;
    if (kept === undefined) return now;
    this.#kept.delete(now.id);
    return kept.job;
  }

  /** Must be called once, whether or not the walk reached its end. */
  stop(): void {
    assert(!this.#isFinished, "a walk ends once");
    this.#isFinished = true;
    this.#kept.clear();
    this.#source.onEnd();
  }

  #isAhead(job: StoredJob): boolean {
    const ordinal = ordinalIn(job);
    const isPassed = this.#last !== null && ordinal <= ordinalIn(this.#last);
    return !isPassed && ordinal < this.#source.nextOrdinal;
  }

  #takeNext(): StoredJob | null {
    if (this.#left === 0) return null;
    const { jobs } = this.#source;
    const there = this.#slot === NO_SLOT ? null : jobs.at(this.#slot);
    const deleted = this.#deleted.first();
    if (deleted !== undefined && (there === null || ordinalIn(deleted) < ordinalIn(there))) {
      this.#deleted.remove(deleted);
      return deleted;
    }
    assert(there !== null, "a deleted job was kept for the walk");
    this.#slot = jobs.newerThan(this.#slot);
    return there;
  }
}

const ordinalIn = (job: StoredJob): number => ordinalOf(job.queueKey);
