import type { Index, UnixMillis } from "../../model/ids.ts";
import type { JobReason } from "../cluster-state.ts";
import type { Demand } from "./demand.ts";
import { SortedChunks } from "./sorted-chunks.ts";
import { type KindRow, type Owned, type WaitingKind, WaitingKinds } from "./waiting-kinds.ts";

/** Exceeds any realistic number of log entries times the jobs per entry. */
const ORDINALS = 2 ** 46;
const PRIORITY_MAX = 100;

/** One number for priority (higher first) and submit order. */
export function queueKey(priority: number, ordinal: number): number {
  const bounded = Math.min(PRIORITY_MAX, Math.max(0, priority));
  return (PRIORITY_MAX - bounded) * ORDINALS + ordinal;
}

/** The maximum number of jobs per entry, so that a job has the same ordinal on every node. */
const ORDINALS_PER_ENTRY = 1_024;

/** The ordinal of the first job of this entry. */
export const firstOrdinalOf = (submittedIndex: Index): number =>
  submittedIndex * ORDINALS_PER_ENTRY;

export const ordinalOf = (key: number): number => key % ORDINALS;

export const queuePriority = (job: QueuePosition): number =>
  PRIORITY_MAX - Math.floor(job.queueKey / ORDINALS);

/** The position of a job that others are queued directly behind (ADR-0126). */
export type Anchor = { readonly queueKey: number; readonly submittedAt: UnixMillis };

export type QueuePosition = Anchor & { readonly anchor?: Anchor | undefined };

/** The job fields that the queue reads. */
export type Waiting = QueuePosition & {
  readonly principal: string;
  readonly spec: { readonly project: string };
  readonly reason: JobReason;
  readonly run: { readonly notBefore: UnixMillis | null } | null;
};

/**
 * The waiting time that equals one priority point. Except by due runs, a job can be overtaken only
 * by jobs submitted within 25 hours after it, and the relative order of two jobs never changes.
 */
const POINT_MILLIS = 15 * 60_000;

const rankOf = ({ queueKey: key, submittedAt }: QueuePosition): number =>
  submittedAt + Math.floor(key / ORDINALS) * POINT_MILLIS;

const byRank = (a: Anchor, b: Anchor): number => rankOf(a) - rankOf(b) || a.queueKey - b.queueKey;

/** A job's own rank is always behind its anchor's, so the second comparison puts the anchor first. */
export const byQueuePosition = (a: QueuePosition, b: QueuePosition): number =>
  byRank(a.anchor ?? a, b.anchor ?? b) || byRank(a, b);

/** The order in which jobs start. */
export const isBefore = (a: QueuePosition, b: QueuePosition): boolean => byQueuePosition(a, b) < 0;

const notBefore = (job: Waiting): number => job.run?.notBefore ?? 0;

/** Held or blocked: neither time nor free capacity makes the job ready. */
export const isParked = ({ reason }: Pick<Waiting, "reason">): boolean =>
  reason === "held" || reason === "blocked";

/** Ready jobs, grouped by demand. */
export type ReadyKinds<J> = {
  /** Jobs whose backoff ended since the last entry, each as its own group. Unordered. */
  readonly due: readonly WaitingKind<J>[];
  /** All other groups, ordered by their first job. */
  readonly rows: Iterator<KindRow<J>>;
  /** Whether `rows` has the group that a job with this demand would join. */
  readonly has: (demand: Demand, job: Owned) => boolean;
};

const NONE: Iterator<never> = [][Symbol.iterator]();

/**
 * Pending jobs in three sets: ready (in queue order), in backoff (by due time) and parked. A job
 * moves to the ready set when replicated time reaches its due time. Mutable; owned by the state
 * store.
 */
export class PendingQueue<J extends Waiting> {
  readonly #ready = new SortedChunks<J, QueuePosition>(byQueuePosition);
  readonly #delayed = new SortedChunks<J, Waiting>(
    (a, b) => notBefore(a) - notBefore(b) || byQueuePosition(a, b),
  );
  readonly #parked = new SortedChunks<J, QueuePosition>(byQueuePosition);
  /** The jobs of `#ready`, grouped by demand. */
  readonly #kinds: WaitingKinds<J, QueuePosition>;
  /** Those of them with `oversubscribe`, which must be found also behind a long queue. */
  readonly #oversubscribed: WaitingKinds<J, QueuePosition>;
  readonly #demandOf: (job: J) => Demand;

  constructor(demandOf: (job: J) => Demand) {
    this.#demandOf = demandOf;
    this.#kinds = new WaitingKinds(byQueuePosition, demandOf);
    this.#oversubscribed = new WaitingKinds(byQueuePosition, demandOf);
  }

  get size(): number {
    return this.#ready.size + this.#delayed.size + this.#parked.size;
  }

  add(job: J, now: UnixMillis): void {
    if (isParked(job)) this.#parked.insert(job);
    else if (notBefore(job) <= now) this.#mayStart(job);
    else this.#delayed.insert(job);
  }

  /** `job` must be the version that was added. */
  remove(job: J): void {
    if (isParked(job)) {
      this.#parked.remove(job);
      return;
    }
    if (notBefore(job) > 0 && this.#delayed.remove(job)) return;
    if (!this.#ready.remove(job)) return;
    this.#kinds.remove(job);
    if (this.#isOversubscribed(job)) this.#oversubscribed.remove(job);
  }

  /** Advances replicated time. */
  advance(now: UnixMillis): void {
    for (let next = this.#delayed.first(); next !== undefined; next = this.#delayed.first()) {
      if (notBefore(next) > now) return;
      this.#delayed.remove(next);
      this.#mayStart(next);
    }
  }

  /** The jobs that are ready at `now`, in queue order. */
  ready(now: UnixMillis): IterableIterator<J> {
    return merged(this.#ready[Symbol.iterator](), this.#delayedUntil(now));
  }

  /** The ready jobs, grouped by demand. */
  kinds(now: UnixMillis, only?: "oversubscribed"): ReadyKinds<J> {
    const kinds = only === undefined ? this.#kinds : this.#oversubscribed;
    const due = this.#delayedUntil(now)
      .filter((job) => only === undefined || this.#isOversubscribed(job))
      .map((job) => ({ demand: this.#demandOf(job), first: job, others: () => NONE }));
    return { due, rows: kinds.rows(), has: (demand, job) => kinds.has(demand, job) };
  }

  countReady(now: UnixMillis): number {
    return this.#ready.size + this.#delayedUntil(now).length;
  }

  /** The number of ready jobs ahead of this job. */
  countAhead(job: J, now: UnixMillis): number {
    const others = this.#delayedUntil(now).filter((other) => byQueuePosition(other, job) < 0);
    return this.#ready.countBefore(job) + others.length;
  }

  /** All jobs in queue order. Sorts the delayed jobs, so use it only for queries. */
  all(): IterableIterator<J> {
    const others = [...this.#delayed, ...this.#parked].sort(byQueuePosition);
    return merged(this.#ready[Symbol.iterator](), others);
  }

  nextDueAt(now: UnixMillis): UnixMillis | null {
    for (const { run } of this.#delayed) {
      if (run !== null && run.notBefore !== null && run.notBefore > now) return run.notBefore;
    }
    return null;
  }

  #mayStart(job: J): void {
    if (!this.#ready.insert(job)) return;
    this.#kinds.insert(job);
    if (this.#isOversubscribed(job)) this.#oversubscribed.insert(job);
  }

  #isOversubscribed(job: J): boolean {
    return this.#demandOf(job).requirements.isOversubscribed === true;
  }

  #delayedUntil(now: number): readonly J[] {
    const jobs: J[] = [];
    for (const job of this.#delayed) {
      if (notBefore(job) > now) break;
      jobs.push(job);
    }
    return jobs.sort(byQueuePosition);
  }
}

/** Merges two sorted sequences. */
function* merged<J extends Waiting>(
  jobs: IterableIterator<J>,
  others: readonly J[],
): IterableIterator<J> {
  let position = 0;
  for (const job of jobs) {
    for (let early = others[position]; early !== undefined && byQueuePosition(early, job) < 0;) {
      yield early;
      position += 1;
      early = others[position];
    }
    yield job;
  }
  yield* others.slice(position);
}
