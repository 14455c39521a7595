import { assert } from "../../lib/assert.ts";
import type { Demand, NodeRequirements } from "./demand.ts";
import { SortedChunks } from "./sorted-chunks.ts";

type Compare<Position> = (a: Position, b: Position) => number;

/** A group of jobs with the same owner, project, array and demand, all scheduled or all not. */
export type WaitingKind<J> = {
  readonly demand: Demand;
  /** The group's first job in queue order. */
  readonly first: J;
  /** The remaining jobs, in queue order. */
  others(): Iterator<J>;
};

/** A few hundred groups, ordered by their first jobs. */
export type KindRow<J> = {
  readonly kinds: readonly WaitingKind<J>[];
  /** The smallest demands in the row. If even these do not fit, the row can be skipped. */
  readonly least: readonly Least[];
};

/** The minimum among groups that differ only in the resources that they request. */
export type Least = {
  readonly requirements: NodeRequirements;
  readonly cpuMillis: number;
  readonly memoryBytes: number;
  readonly isScheduled: boolean;
};

/** When all jobs differ, most groups have one job, so the list of others is created lazily. */
export type Owned = {
  readonly principal: string;
  readonly spec: { readonly project: string };
  readonly links?: { readonly array: string } | null;
  readonly scheduled?: object | null;
};

class Kind<J extends Position, Position> implements WaitingKind<J> {
  readonly demand: Demand;
  first: J;
  rest: SortedChunks<J, Position> | null = null;

  constructor(demand: Demand, first: J) {
    this.demand = demand;
    this.first = first;
  }

  others(): Iterator<J> {
    return (this.rest ?? [])[Symbol.iterator]();
  }
}

/**
 * Ready jobs grouped by demand. The scheduler checks each group once, whatever its size, and skips
 * a whole row of groups that are all too large. Mutable; owned by the queue.
 */
export class WaitingKinds<J extends Position & Owned, Position> {
  readonly #compare: Compare<Position>;
  readonly #demandOf: (job: J) => Demand;
  readonly #kinds = new Map<string, Kind<J, Position>>();
  readonly #inOrder: SortedChunks<Kind<J, Position>>;
  /** Cached for rows that have not changed since they were read. */
  readonly #least = new WeakMap<readonly Kind<J, Position>[], readonly Least[]>();

  constructor(compare: Compare<Position>, demandOf: (job: J) => Demand) {
    this.#compare = compare;
    this.#demandOf = demandOf;
    this.#inOrder = new SortedChunks(
      (a, b) => compare(a.first, b.first),
      (row) => this.#least.delete(row),
    );
  }

  insert(job: J): void {
    const demand = this.#demandOf(job);
    const key = waitingKindKey(demand, job);
    const kind = this.#kinds.get(key);
    if (kind === undefined) {
      const created = new Kind<J, Position>(demand, job);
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
    const key = waitingKindKey(this.#demandOf(job), job);
    const kind = this.#kinds.get(key);
    assert(kind !== undefined, "a ready job is in its group");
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

  has(demand: Demand, job: Owned): boolean {
    return this.#kinds.has(waitingKindKey(demand, job));
  }

  *rows(): IterableIterator<KindRow<J>> {
    for (const kinds of this.#inOrder.chunks()) {
      yield { kinds, least: this.#least.getOrInsertComputed(kinds, leastOf) };
    }
  }

  #moveTo(kind: Kind<J, Position>, first: J): void {
    this.#inOrder.remove(kind);
    kind.first = first;
    this.#inOrder.insert(kind);
  }
}

/**
 * The key includes the owner and the array, so that their limits do not block other jobs. Scheduled
 * runs are apart, because they may use capacity that is reserved against other jobs.
 */
const waitingKindKey = ({ key }: Demand, { principal, spec, links, scheduled }: Owned): string =>
  `${principal} ${spec.project} ${links?.array ?? ""} ${scheduled ? "run" : ""} ${key}`;

function leastOf(kinds: readonly WaitingKind<Owned>[]): readonly Least[] {
  const [ofRuns, ofOthers] = [
    new Map<NodeRequirements, Least>(),
    new Map<NodeRequirements, Least>(),
  ];
  for (const { demand, first } of kinds) {
    const { requirements, cpuMillis, memoryBytes } = demand;
    const isScheduled = Boolean(first.scheduled);
    const least = isScheduled ? ofRuns : ofOthers;
    const known = least.get(requirements) ?? demand;
    least.set(requirements, {
      requirements,
      cpuMillis: Math.min(known.cpuMillis, cpuMillis),
      memoryBytes: Math.min(known.memoryBytes, memoryBytes),
      isScheduled,
    });
  }
  return [...ofOthers.values(), ...ofRuns.values()];
}
