import type { JobId, UnixMillis } from "../model/ids.ts";
import type { ClusterView, QueuedJob } from "../state/cluster-state.ts";
import { turnKey } from "../state/store/owner-turns.ts";
import { isBefore, queuePriority } from "../state/store/pending-queue.ts";
import type { WaitingKind } from "../state/store/waiting-kinds.ts";
import type { Head } from "./jobs-in-order.ts";

/** Only this many kinds of jobs, from the front of the queue, take turns. An array is one kind. */
const KINDS_MAX = 256;

/**
 * At equal priority, an owner's arrays and other jobs take turns: a position in the queue goes to
 * whichever has waited longest for an attempt, and otherwise to the job that has it (ADR-0054).
 * Mutable and private to one pass over the queue.
 */
export class Turns {
  readonly #view: ClusterView;
  /** The first job of each kind, by owner and priority. Empty if no array waits. */
  readonly #heads = new Map<string, Head[]>();
  /** The turns taken in this pass, by owner and turn key. */
  readonly #taken = new Map<string, number>();
  readonly #served = new Set<JobId>();

  constructor(view: ClusterView, now: UnixMillis) {
    this.#view = view;
    const kinds = view.elementCounts.pending === 0 ? [] : firstKinds(view, now);
    if (kinds.length < 2) return;
    for (const kind of kinds) {
      this.#add({ job: kind.first, demand: kind.demand, others: kind.others() });
    }
  }

  /** The jobs whose turn comes before that of `job`. A due run does not lend its position. */
  before(job: QueuedJob): readonly Head[] {
    if (this.#heads.size === 0 || job.anchor !== undefined) return [];
    const turn = this.#lastTurn(job);
    return this.#headsLike(job).filter((head) => this.#lastTurn(head.job) < turn);
  }

  /** Removes the first of these jobs. Its kind gets no more turns, unless `advance` is called. */
  next(job: QueuedJob): Head | undefined {
    const earlier = this.before(job);
    if (earlier.length === 0) return undefined;
    const first = earlier.reduce((a, b) => (this.#comesFirst(b.job, a.job) ? b : a));
    const heads = this.#headsLike(job);
    heads.splice(heads.indexOf(first), 1);
    return first;
  }

  /** The head that gets the position of `first`, among those that `mayStart` accepts. */
  choose(first: Head, heads: readonly Head[], mayStart: (head: Head) => boolean): Head {
    if (this.#heads.size === 0 || first.job.anchor !== undefined) return first;
    const key = peerKey(first.job);
    return heads.reduce(
      (best, head) =>
        peerKey(head.job) === key &&
        head.job.anchor === undefined &&
        this.#comesFirst(head.job, best.job) &&
        mayStart(head)
          ? head
          : best,
      first,
    );
  }

  /** Whether the job has had its turn in this pass. */
  isServed({ id }: QueuedJob): boolean {
    return this.#served.has(id);
  }

  serve(job: QueuedJob): void {
    if (this.#heads.size === 0 || job.anchor !== undefined) return;
    this.#served.add(job.id);
    this.#taken.set(takenKey(job), this.#view.owners.turns.newest + this.#served.size);
  }

  /** Lets the next job of the same kind wait for a turn. */
  advance({ demand, others }: Head): void {
    const { done, value: job } = others.next();
    if (done !== true) this.#add({ job, demand, others });
  }

  /** A due run has its own position. If it took turns, it would use up those of a waiting job. */
  #add(head: Head): void {
    if (head.job.anchor !== undefined) return;
    this.#heads.getOrInsert(peerKey(head.job), []).push(head);
  }

  #headsLike(job: QueuedJob): Head[] {
    return this.#heads.get(peerKey(job)) ?? [];
  }

  #lastTurn(job: QueuedJob): number {
    return this.#taken.get(takenKey(job)) ?? this.#view.owners.turns.lastTurn(job);
  }

  #comesFirst(a: QueuedJob, b: QueuedJob): boolean {
    const difference = this.#lastTurn(a) - this.#lastTurn(b);
    return difference === 0 ? isBefore(a, b) : difference < 0;
  }
}

export function firstKinds(view: ClusterView, now: UnixMillis): readonly WaitingKind<QueuedJob>[] {
  const { due, rows } = view.readyKinds(now);
  const kinds = due.slice(0, KINDS_MAX);
  for (let row = rows.next(); !row.done && kinds.length < KINDS_MAX; row = rows.next()) {
    kinds.push(...row.value.kinds.slice(0, KINDS_MAX - kinds.length));
  }
  return kinds;
}

const peerKey = (job: QueuedJob): string => `${job.principal} ${queuePriority(job)}`;

const takenKey = (job: QueuedJob): string => `${job.principal} ${turnKey(job)}`;
