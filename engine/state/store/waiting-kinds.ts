import { assert } from "../../lib/assert.ts";
import type { Demand, NodeRequirements } from "./demand.ts";
import { SortedChunks } from "./sorted-chunks.ts";

type Compare<Place> = (a: Place, b: Place) => number;

/** Jobs of one user and project that ask the same of a node. */
export type WaitingKind<J> = {
  readonly demand: Demand;
  /** Of the queue. */
  readonly first: J;
  /** The others, in the order of the queue. */
  others(): Iterator<J>;
};

/** Some hundred kinds, in the order of their first jobs. */
export type KindRow<J> = {
  readonly kinds: readonly WaitingKind<J>[];
  /** The least that any of them asks: a row where even this is too much need not be read. */
  readonly least: readonly Least[];
};

/** Of the kinds that ask the same but for room. */
export type Least = {
  readonly asks: NodeRequirements;
  readonly cpuMillis: number;
  readonly memoryBytes: number;
};

/** Most kinds have one job when every job is different: the list of the others comes with them. */
type Owned = { readonly principal: string; readonly spec: { readonly project: string } };

class Kind<J extends Place, Place> implements WaitingKind<J> {
  readonly demand: Demand;
  first: J;
  rest: SortedChunks<J, Place> | null = null;

  constructor(demand: Demand, first: J) {
    this.demand = demand;
    this.first = first;
  }

  others(): Iterator<J> {
    return (this.rest ?? [])[Symbol.iterator]();
  }
}

/**
 * What waits, by what it asks for: who looks for work that fits asks once for each kind, however
 * many jobs there are of it, and once for a row of kinds that are all too large. Mutable; owned by
 * the queue.
 */
export class WaitingKinds<J extends Place & Owned, Place> {
  readonly #compare: Compare<Place>;
  readonly #demandOf: (job: J) => Demand;
  readonly #kinds = new Map<string, Kind<J, Place>>();
  readonly #inOrder: SortedChunks<Kind<J, Place>>;
  /** Of rows that have not changed since they were read. */
  readonly #least = new WeakMap<readonly Kind<J, Place>[], readonly Least[]>();

  constructor(compare: Compare<Place>, demandOf: (job: J) => Demand) {
    this.#compare = compare;
    this.#demandOf = demandOf;
    this.#inOrder = new SortedChunks(
      (a, b) => compare(a.first, b.first),
      (row) => this.#least.delete(row),
    );
  }

  insert(job: J): void {
    const demand = this.#demandOf(job);
    const key = keyOf(demand, job);
    const kind = this.#kinds.get(key);
    if (kind === undefined) {
      const created = new Kind<J, Place>(demand, job);
      this.#kinds.set(key, created);
      this.#inOrder.insert(created);
      return;
    }
    const isFirst = this.#compare(job, kind.first) < 0;
    kind.rest ??= new SortedChunks(this.#compare);
    kind.rest.insert(isFirst ? kind.first : job);
    if (isFirst) this.#moveTo(kind, job);
  }

  remove(job: J): void {
    const key = keyOf(this.#demandOf(job), job);
    const kind = this.#kinds.get(key);
    assert(kind !== undefined, "a job that waits is among its kind");
    if (this.#compare(kind.first, job) !== 0) {
      kind.rest?.remove(job);
      return;
    }
    const next = kind.rest?.first();
    if (next === undefined) {
      this.#inOrder.remove(kind);
      this.#kinds.delete(key);
    } else {
      kind.rest?.remove(next);
      this.#moveTo(kind, next);
    }
  }

  *rows(): IterableIterator<KindRow<J>> {
    for (const kinds of this.#inOrder.chunks()) {
      const least = this.#least.get(kinds) ?? leastOf(kinds);
      this.#least.set(kinds, least);
      yield { kinds, least };
    }
  }

  #moveTo(kind: Kind<J, Place>, first: J): void {
    this.#inOrder.remove(kind);
    kind.first = first;
    this.#inOrder.insert(kind);
  }
}

/** Quotas stop the jobs of one user, and nobody else's. */
const keyOf = ({ key }: Demand, { principal, spec }: Owned): string =>
  `${principal} ${spec.project} ${key}`;

function leastOf(kinds: readonly { readonly demand: Demand }[]): readonly Least[] {
  const least = new Map<NodeRequirements, Least>();
  for (const { demand } of kinds) {
    const { asks, cpuMillis, memoryBytes } = demand;
    const known = least.get(asks) ?? demand;
    least.set(asks, {
      asks,
      cpuMillis: Math.min(known.cpuMillis, cpuMillis),
      memoryBytes: Math.min(known.memoryBytes, memoryBytes),
    });
  }
  return [...least.values()];
}
