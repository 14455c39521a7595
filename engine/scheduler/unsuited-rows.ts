import type { Least } from "../state/store/waiting-kinds.ts";
import type { Capacity } from "./capacity.ts";

/**
 * Queue rows whose requirements no node meets, regardless of capacity. Caching them means that a
 * hundred thousand distinct jobs are checked once instead of in every plan. This memoises a pure
 * function, and is valid until the nodes change.
 */
const unsuited = new WeakMap<readonly Least[], readonly Capacity[]>();
let lastCapacities: readonly Capacity[] = [];

export class UnsuitedRows {
  readonly #capacities: readonly Capacity[];

  constructor(capacities: readonly Capacity[]) {
    if (!isAsBefore(lastCapacities, capacities)) lastCapacities = capacities;
    this.#capacities = lastCapacities;
  }

  has(row: readonly Least[]): boolean {
    return unsuited.get(row) === this.#capacities;
  }

  add(row: readonly Least[]): void {
    unsuited.set(row, this.#capacities);
  }
}

const isAsBefore = (before: readonly Capacity[], capacities: readonly Capacity[]): boolean =>
  before.length === capacities.length &&
  capacities.every((capacity, i) => {
    const other = before[i];
    return (
      capacity.node === other?.node &&
      capacity.isSuspect === other.isSuspect &&
      capacity.awaitsExemptionEnd === other.awaitsExemptionEnd &&
      capacity.defaultTimeoutMillis === other.defaultTimeoutMillis &&
      capacity.isLowOnDisk === other.isLowOnDisk
    );
  });
