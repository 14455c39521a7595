import type { NodeRecord } from "../state/cluster-state.ts";
import type { Demand, NodeRequirements } from "../state/store/demand.ts";
import type { Least } from "../state/store/waiting-kinds.ts";
import { CandidateNodes } from "./candidate-nodes.ts";
import { type Capacity, demandOf, take } from "./capacity.ts";
import { closedTo, hasDriver, NAME_LABEL, unsuitedFor } from "./feasibility.ts";
import type { Reservation } from "./reservation.ts";
import { ANY_SIZE, fitsSmallest, type Smallest } from "./smallest-demand.ts";
import { UnsuitedRows } from "./unsuited-rows.ts";

/** The capacity available to one plan, reduced as the plan assigns jobs. */
export class FreeCapacity {
  readonly #capacities: readonly Capacity[];
  /** Read when the first job needs it. */
  #labels: ReadonlySet<string> | null = null;
  readonly #openings = new Map<NodeRequirements, CandidateNodes>();
  readonly #openingsForRuns = new Map<NodeRequirements, CandidateNodes>();
  readonly #none = new CandidateNodes([], false);
  readonly #unsuited: UnsuitedRows;
  readonly #smallest: Smallest;
  /** Nodes that could take the smallest ready job. */
  readonly #open: Set<Capacity>;
  #turn: number;

  constructor(capacities: readonly Capacity[], readSmallest: () => Smallest) {
    this.#capacities = capacities;
    this.#unsuited = new UnsuitedRows(capacities);
    this.#turn = capacities.reduce((newest, { turn }) => Math.max(newest, turn), 0);
    const withSlots = capacities.filter((one) => one.freeSlots > 0 && takesSomeJobs(one));
    this.#smallest = withSlots.length === 0 ? ANY_SIZE : readSmallest();
    this.#open = new Set(withSlots.filter((one) => fitsSmallest(one, this.#smallest)));
  }

  /** False when no node would accept any of these even if it were idle. */
  suit(row: readonly Least[]): boolean {
    if (this.#unsuited.has(row)) return false;
    if (row.some(({ requirements, isScheduled }) => !this.for(requirements, isScheduled).isNone))
      return true;
    this.#unsuited.add(row);
    return false;
  }

  /** A hundred thousand pending jobs cost nothing while every node is full or reserved exclusively. */
  get isNone(): boolean {
    return this.#open.size === 0;
  }

  /** The candidate nodes for jobs with these requirements. */
  for(requirements: NodeRequirements, isScheduled: boolean): CandidateNodes {
    const known = isScheduled ? this.#openingsForRuns : this.#openings;
    let openings = known.get(requirements);
    if (openings !== undefined) return openings;
    if (!this.#isOffered(requirements)) return this.#none;
    openings = new CandidateNodes(this.#find(requirements), isScheduled);
    known.set(requirements, openings);
    return openings;
  }

  take(capacity: Capacity, demand: Demand): void {
    take(capacity, demand);
    this.#turn += 1;
    capacity.turn = this.#turn;
    for (const member of capacity.memory.members) this.#onLess(member);
  }

  /**
   * Reserves a node for a job that fits nowhere yet. If the job lacks memory, that includes the
   * nodes that share it, where later jobs would take whatever becomes free.
   */
  keep(reservation: Reservation): void {
    const { job, capacity, spare } = reservation;
    const { memory } = capacity;
    capacity.spareSlots = Math.min(capacity.spareSlots, spare.slots);
    capacity.spareCpuMillis = Math.min(capacity.spareCpuMillis, spare.cpuMillis);
    memory.spareBytes = Math.min(memory.spareBytes, spare.memoryBytes);
    const lacksMemory = memory.freeBytes < demandOf(job).memoryBytes;
    for (const member of lacksMemory ? memory.members : [capacity]) this.#mark(member, reservation);
    for (const member of memory.members) this.#onLess(member);
  }

  #mark(capacity: Capacity, { job, isExclusive }: Reservation): void {
    if (capacity.isExclusive || !takesSomeJobs(capacity)) return;
    if (capacity.reservedFor === null || job.scheduled !== null) capacity.reservedFor = job;
    capacity.isExclusive = isExclusive;
  }

  #onLess(capacity: Capacity): void {
    if (!fitsSmallest(capacity, this.#smallest)) this.#open.delete(capacity);
    for (const openings of this.#openings.values()) openings.onLess(capacity);
    for (const openings of this.#openingsForRuns.values()) openings.onLess(capacity);
  }

  /** Rejects, without scanning the nodes, the many jobs that need something that no node has. */
  #isOffered({ needs, principal, requires }: NodeRequirements): boolean {
    if (requires.length === 0 && needs.length === 0) return true;
    this.#labels ??= new Set(this.#capacities.flatMap(({ node }) => labelsOf(node)));
    const labels = this.#labels;
    if (!requires.every((label) => labels.has(label))) return false;
    return principal !== "" || needs.every(({ label }) => labels.has(label));
  }

  #find(requirements: NodeRequirements): readonly Capacity[] {
    const attemptable = this.#attemptable(requirements);
    const suited = this.#capacities.filter(
      (capacity) => capacity.node.slots > 0 && unsuitedFor(capacity, attemptable) === null,
    );
    // A job that may prune a cache can be any job, so a low disk is its last resort.
    const spacious = suited.filter(({ isLowOnDisk }) => !isLowOnDisk);
    return spacious.length > 0 ? spacious : suited;
  }

  /**
   * When no node has the requested driver, the job is placed regardless. The node then fails it
   * with a reason (`no-docker`), which is more useful than waiting forever.
   */
  #attemptable(requirements: NodeRequirements): NodeRequirements {
    return this.#capacities.some((capacity) => hasDriver(capacity, requirements))
      ? requirements
      : { ...requirements, drivers: [] };
  }
}

const takesSomeJobs = (capacity: Capacity): boolean =>
  (closedTo(capacity)?.kind ?? "low-disk") === "low-disk";

/** Includes every form in which a job may request them. */
const labelsOf = ({ id, labels }: NodeRecord): readonly string[] =>
  Object.entries({ ...labels, [NAME_LABEL]: id }).flatMap(([name, value]) => [
    name,
    `${name}=${value}`,
  ]);
