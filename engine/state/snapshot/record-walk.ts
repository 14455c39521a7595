import { assert } from "../../lib/assert.ts";
import type { JobId } from "../../model/ids.ts";
import type { Attempt } from "../cluster-state.ts";
import type { ExpiredJob } from "../store/expired-jobs.ts";
import type { KindRecords } from "../store/kind-table.ts";
import { ordinalOf } from "../store/pending-queue.ts";
import type { RecordTable } from "../store/record-table.ts";
import { NOWHERE } from "../store/slot-lists.ts";
import { SortedChunks } from "../store/sorted-chunks.ts";
import type { StoredJob } from "../store/state-store.ts";
import type { SnapshotEnd, SnapshotHead } from "./snapshot-records.ts";

type KeptJob = { readonly job: StoredJob; readonly attempts: readonly Attempt[] };

/** What a walk reads, always as it is now. */
export type WalkSource = {
  readonly jobs: RecordTable<JobId, StoredJob>;
  /** Of the jobs that are submitted from now on. */
  readonly nextOrdinal: number;
  readonly attemptsOf: (job: StoredJob) => readonly Attempt[];
  /** Nobody needs to be told about changes any more. */
  readonly onEnd: () => void;
};

/**
 * Every record as it was when the walk began, while the state goes on changing: records are
 * replaced and never mutated, so the first old one of each job that changes or goes before the walk
 * has passed it is kept. Jobs submitted later lie beyond its end. Records of all other kinds are few:
 * copied at once.
 */
export class RecordWalk {
  readonly head: SnapshotHead;
  readonly end: SnapshotEnd;
  /** Of each kind in the order of their declaration. */
  readonly kinds: readonly KindRecords[];
  readonly expired: Iterator<ExpiredJob>;
  /** Of the job that `next` gave last. */
  attempts: readonly Attempt[] = [];
  readonly #source: WalkSource;
  /** Old records of jobs that lie ahead. */
  readonly #kept = new Map<JobId, KeptJob>();
  /** Those of them that are gone from the state. */
  readonly #gone = new SortedChunks<StoredJob>((a, b) => ordinalIn(a) - ordinalIn(b));
  /** How many jobs of those that there were at the beginning were not given yet. */
  #left: number;
  /** The job that `next` gave last, as it was then. */
  #last: StoredJob | null = null;
  /** Of the next job that is still there. */
  #place: number;
  #isOver = false;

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
    this.#place = source.jobs.oldest;
    this.#left = source.jobs.size;
  }

  /** Old records that are kept alive right now. */
  get keptCount(): number {
    return this.#kept.size;
  }

  /** Of the first job that was submitted after the walk began. */
  get nextOrdinal(): number {
    return this.#source.nextOrdinal;
  }

  /** Before a job or one of its attempts changes. */
  beforeChange(job: StoredJob): void {
    if (!this.#isAhead(job) || this.#kept.has(job.id)) return;
    this.#kept.set(job.id, { job, attempts: this.#source.attemptsOf(job) });
  }

  /** Before a job goes, and its attempts with it. */
  beforeRemoval(job: StoredJob): void {
    const { jobs } = this.#source;
    if (this.#place !== NOWHERE && jobs.at(this.#place).id === job.id) {
      this.#place = jobs.newerThan(this.#place);
    }
    if (!this.#isAhead(job)) return;
    this.beforeChange(job);
    this.#gone.insert(job);
  }

  /** The next job in the order of submission; null at the end. Allocates nothing for most jobs. */
  next(): StoredJob | null {
    assert(!this.#isOver, "a walk that is over gives nothing");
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

  /** To be called once, read to the end or not. */
  stop(): void {
    assert(!this.#isOver, "a walk ends once");
    this.#isOver = true;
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
    const there = this.#place === NOWHERE ? null : jobs.at(this.#place);
    const gone = this.#gone.first();
    if (gone !== undefined && (there === null || ordinalIn(gone) < ordinalIn(there))) {
      this.#gone.remove(gone);
      return gone;
    }
    assert(there !== null, "a job that is not there any more was kept");
    this.#place = jobs.newerThan(this.#place);
    return there;
  }
}

const ordinalIn = (job: StoredJob): number => ordinalOf(job.queueKey);
