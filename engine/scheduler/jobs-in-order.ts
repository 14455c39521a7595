import { Heap } from "../lib/collections/heap.ts";
import type { QueuedJob } from "../state/cluster-state.ts";
import type { Demand } from "../state/store/demand.ts";
import { isBefore, type ReadyKinds } from "../state/store/pending-queue.ts";
import type { KindRow, Least, WaitingKind } from "../state/store/waiting-kinds.ts";

/** The next job with a given demand, and those queued behind it. */
export type Head = {
  readonly demand: Demand;
  readonly job: QueuedJob;
  readonly others: Iterator<QueuedJob>;
};

type Limits = {
  readonly isOpen: (demand: Omit<Demand, "key">, isScheduled: boolean) => boolean;
  readonly mayHaveMore: (job: QueuedJob) => boolean;
  /** False when no node would accept any of them even if it were idle. */
  readonly suit: (row: readonly Least[]) => boolean;
};

const NO_LIMITS: Limits = { isOpen: () => true, mayHaveMore: () => true, suit: () => true };

/**
 * Iterates the queue in order, skipping closed kinds of demand with one check per kind instead of
 * one per job. A closed kind stays closed, and so does every kind that needs more.
 */
export class JobsInOrder {
  readonly #rows: Iterator<KindRow<QueuedJob>>;
  readonly #may: Limits;
  readonly #heads = new Heap<Head>((a, b) => isBefore(a.job, b.job));
  #row: readonly WaitingKind<QueuedJob>[] = [];
  #position = 0;

  constructor({ due, rows }: ReadyKinds<QueuedJob>, may = NO_LIMITS) {
    this.#rows = rows;
    this.#may = may;
    for (const kind of due) this.#open(kind);
  }

  next(): Head | undefined {
    for (;;) {
      this.#openKinds();
      const head = this.#heads.pop();
      if (head === undefined || this.#mayCome(head.demand, head.job)) return head;
    }
  }

  /** Other jobs with the same demand are also visited, in queue order. */
  goOn({ demand, others }: Head): void {
    const { done, value: job } = others.next();
    if (done !== true) this.#heads.push({ demand, job, others });
  }

  /** Reads kinds until one's first job comes after those already known. */
  #openKinds(): void {
    for (let kind = this.#coming(); kind !== undefined; kind = this.#coming()) {
      const { first } = this.#heads;
      if (first !== undefined && isBefore(first.job, kind.first)) return;
      this.#open(kind);
      this.#position += 1;
    }
  }

  #open(kind: WaitingKind<QueuedJob>): void {
    const { demand, first: job } = kind;
    if (this.#mayCome(demand, job)) this.#heads.push({ demand, job, others: kind.others() });
  }

  #mayCome(demand: Demand, job: QueuedJob): boolean {
    return this.#may.mayHaveMore(job) && this.#may.isOpen(demand, job.scheduled !== null);
  }

  #coming(): WaitingKind<QueuedJob> | undefined {
    while (this.#position === this.#row.length) {
      const { done, value: row } = this.#rows.next();
      if (done === true) return undefined;
      const isOpen = (least: Least): boolean => this.#may.isOpen(least, least.isScheduled);
      this.#row = this.#may.suit(row.least) && row.least.some(isOpen) ? row.kinds : [];
      this.#position = 0;
    }
    return this.#row[this.#position];
  }
}
