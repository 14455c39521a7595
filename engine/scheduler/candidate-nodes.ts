import type { Demand } from "../state/store/demand.ts";
import type { Capacity } from "./capacity.ts";
import { RankedNodes } from "./ranked-nodes.ts";

type Size = { readonly cpuMillis: number; readonly memoryBytes: number };

/**
 * The candidate nodes that one plan still has for jobs with the same requirements. Tracking the
 * maximum free capacity lets it reject most demands without scanning nodes, so a plan can skip
 * hundreds of thousands of distinct ones. Within a plan, nodes only fill up and close.
 */
export class CandidateNodes {
  /** All nodes not reserved for an earlier job, and possibly some that are. */
  #capacities: readonly Capacity[];
  #mostFree: Size;
  #mostInAll: Size;
  #isExact = true;
  /** The position of each node when the plan began. */
  readonly #positions: ReadonlyMap<Capacity, number>;
  readonly #all: readonly Capacity[];
  readonly #ranked = new Map<Demand, RankedNodes>();

  constructor(capacities: readonly Capacity[]) {
    this.#capacities = capacities;
    this.#all = capacities;
    this.#positions = new Map(capacities.map((capacity, at) => [capacity, at]));
    this.#mostFree = mostFree(capacities);
    this.#mostInAll = mostInAll(capacities);
  }

  /** No node meets the requirements, regardless of free capacity. */
  get isNone(): boolean {
    return this.#all.length === 0;
  }

  mayFit = (demand: Size): boolean => isWithin(demand, this.#mostFree);

  mayHold = (demand: Size): boolean => isWithin(demand, this.#mostInAll);

  /** The nodes with enough free capacity now. */
  fitting(demand: Demand): readonly Capacity[] {
    return this.#filter((capacity) => fits(capacity, demand));
  }

  /** The nodes that would have enough capacity if they were idle. */
  holding(demand: Demand): readonly Capacity[] {
    return this.#filter(({ node }) => isWithin(demand, node));
  }

  /**
   * The best node with enough free capacity. Only for scores that are the same for all jobs with
   * this demand throughout the plan.
   */
  best(demand: Demand, score: (capacity: Capacity) => number): Capacity | undefined {
    let ranked = this.#ranked.get(demand);
    if (ranked === undefined) {
      ranked = new RankedNodes(this.#all, (capacity) =>
        !capacity.isReserved && fits(capacity, demand) ? score(capacity) : Number.POSITIVE_INFINITY,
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
      (capacity) => !capacity.isReserved && isRight(capacity),
    );
    if (capacities.length === 0 && !this.#isExact) this.#measure();
    return capacities;
  }

  /** Called after a scan that found nothing, to avoid the next one. */
  #measure(): void {
    this.#capacities = this.#capacities.filter(({ isReserved }) => !isReserved);
    this.#mostFree = mostFree(this.#capacities);
    this.#mostInAll = mostInAll(this.#capacities);
    this.#isExact = true;
  }
}

const fits = (capacity: Capacity, { cpuMillis, memoryBytes }: Demand): boolean =>
  capacity.freeSlots > 0 &&
  capacity.freeCpuMillis >= cpuMillis &&
  capacity.memory.freeBytes >= memoryBytes;

const isWithin = (demand: Size, most: Size): boolean =>
  demand.cpuMillis <= most.cpuMillis && demand.memoryBytes <= most.memoryBytes;

const mostInAll = (capacities: readonly Capacity[]): Size =>
  mostOf(capacities.map(({ node }) => node));

const mostFree = (capacities: readonly Capacity[]): Size =>
  mostOf(
    capacities
      .filter(({ freeSlots }) => freeSlots > 0)
      .map((capacity) => ({
        cpuMillis: capacity.freeCpuMillis,
        memoryBytes: capacity.memory.freeBytes,
      })),
  );

function mostOf(sizes: readonly Size[]): Size {
  let [cpuMillis, memoryBytes] = [-1, -1];
  for (const size of sizes) {
    cpuMillis = Math.max(cpuMillis, size.cpuMillis);
    memoryBytes = Math.max(memoryBytes, size.memoryBytes);
  }
  return { cpuMillis, memoryBytes };
}
