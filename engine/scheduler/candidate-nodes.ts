import type { Demand } from "../state/store/demand.ts";
import type { Capacity } from "./capacity.ts";
import { RankedNodes } from "./ranked-nodes.ts";

type Size = { readonly cpuMillis: number; readonly memoryBytes: number };

const NO_SIZE: Size = { cpuMillis: -1, memoryBytes: -1 };

/**
 * The candidate nodes that one plan still has for jobs with the same requirements. Tracking the
 * maximum free capacity lets it reject most demands without scanning nodes, so a plan can skip
 * hundreds of thousands of distinct ones. Within a plan, nodes only fill up and close.
 */
export class CandidateNodes {
  /** Scheduled runs may use all free capacity, and other jobs only what reservations spare. */
  readonly #isScheduled: boolean;
  /** All nodes that are not reserved exclusively, and possibly some that are. */
  #capacities: readonly Capacity[];
  #mostFree = NO_SIZE;
  #mostInAll = NO_SIZE;
  #isExact = true;
  /** The position of each node when the plan began. */
  readonly #positions: ReadonlyMap<Capacity, number>;
  readonly #all: readonly Capacity[];
  readonly #ranked = new Map<Demand, RankedNodes>();

  constructor(capacities: readonly Capacity[], isScheduled: boolean) {
    this.#isScheduled = isScheduled;
    this.#capacities = capacities;
    this.#all = capacities;
    this.#positions = new Map(capacities.map((capacity, at) => [capacity, at]));
    this.#measure();
  }

  /** No node meets the requirements, regardless of free capacity. */
  get isNone(): boolean {
    return this.#all.length === 0;
  }

  mayFit = (demand: Size): boolean => isWithin(demand, this.#mostFree);

  mayReserve = (demand: Size): boolean => isWithin(demand, this.#mostInAll);

  /** The nodes with enough free capacity now. */
  fitting(demand: Demand): readonly Capacity[] {
    return this.#filter((capacity) => this.#fits(capacity, demand));
  }

  /** The nodes that would have enough capacity if they were idle. */
  holding(demand: Demand): readonly Capacity[] {
    return this.#filter(({ node }) => isWithin(demand, node));
  }

  /** Those of them that the job may reserve. */
  reservable(demand: Demand): readonly Capacity[] {
    return this.#filter((one) => this.#isReservable(one) && isWithin(demand, one.node));
  }

  /**
   * The best node with enough free capacity. Only for scores that are the same for all jobs with
   * this demand throughout the plan.
   */
  best(demand: Demand, score: (capacity: Capacity) => number): Capacity | undefined {
    let ranked = this.#ranked.get(demand);
    if (ranked === undefined) {
      ranked = new RankedNodes(this.#all, (capacity) =>
        !capacity.isExclusive && this.#fits(capacity, demand)
          ? score(capacity)
          : Number.POSITIVE_INFINITY,
      );
      this.#ranked.set(demand, ranked);
    }
    const { lowest } = ranked;
    if (lowest === undefined && !this.#isExact) this.#measure();
    return lowest;
  }

  /** Reports that a node's free capacity decreased. Ignored if it is not a candidate. */
  onLess(capacity: Capacity): void {
    this.#isExact = false;
    const at = this.#positions.get(capacity);
    if (at === undefined) return;
    for (const ranked of this.#ranked.values()) ranked.onChange(at, capacity);
  }

  #filter(isRight: (capacity: Capacity) => boolean): readonly Capacity[] {
    const capacities = this.#capacities.filter(
      (capacity) => !capacity.isExclusive && isRight(capacity),
    );
    if (capacities.length === 0 && !this.#isExact) this.#measure();
    return capacities;
  }

  /** Called after a scan that found nothing, to avoid the next one. */
  #measure(): void {
    this.#capacities = this.#capacities.filter(({ isExclusive }) => !isExclusive);
    this.#mostFree = mostOf(
      this.#capacities
        .filter((one) => this.#hasSlot(one))
        .map((one) => ({ cpuMillis: this.#cpuMillis(one), memoryBytes: this.#memoryBytes(one) })),
    );
    const reservable = this.#capacities.filter((one) => this.#isReservable(one));
    this.#mostInAll = mostOf(reservable.map(({ node }) => node));
    this.#isExact = true;
  }

  /** One run may add its reservation to another job's, or smaller jobs would keep passing it. */
  #isReservable({ reservedFor }: Capacity): boolean {
    return reservedFor === null || (this.#isScheduled && reservedFor.scheduled === null);
  }

  #fits(capacity: Capacity, { cpuMillis, memoryBytes }: Demand): boolean {
    return (
      this.#hasSlot(capacity) &&
      this.#cpuMillis(capacity) >= cpuMillis &&
      this.#memoryBytes(capacity) >= memoryBytes
    );
  }

  #hasSlot({ freeSlots, spareSlots }: Capacity): boolean {
    return freeSlots > 0 && (this.#isScheduled || spareSlots > 0);
  }

  #cpuMillis({ freeCpuMillis, spareCpuMillis }: Capacity): number {
    return this.#isScheduled ? freeCpuMillis : Math.min(freeCpuMillis, spareCpuMillis);
  }

  #memoryBytes({ memory: { freeBytes, spareBytes } }: Capacity): number {
    return this.#isScheduled ? freeBytes : Math.min(freeBytes, spareBytes);
  }
}

const isWithin = (demand: Size, most: Size): boolean =>
  demand.cpuMillis <= most.cpuMillis && demand.memoryBytes <= most.memoryBytes;

function mostOf(sizes: readonly Size[]): Size {
  let { cpuMillis, memoryBytes } = NO_SIZE;
  for (const size of sizes) {
    cpuMillis = Math.max(cpuMillis, size.cpuMillis);
    memoryBytes = Math.max(memoryBytes, size.memoryBytes);
  }
  return { cpuMillis, memoryBytes };
}
