import type { NodeRecord } from "../state/cluster-state.ts";
import type { Asks, Demand } from "../state/demand.ts";
import type { Least } from "../state/waiting-kinds.ts";
import { closedTo, hasDriver, NAME_LABEL, unsuitedFor } from "./feasibility.ts";
import { Openings } from "./openings.ts";
import { type Room, take } from "./room.ts";
import { UnsuitedRows } from "./unsuited-rows.ts";

/** The capacity available to one plan, reduced as the plan assigns jobs. */
export class OpenRooms {
  readonly #rooms: readonly Room[];
  /** Read when the first job needs it. */
  #labels: ReadonlySet<string> | null = null;
  readonly #openings = new Map<Asks, Openings>();
  readonly #none = new Openings([]);
  readonly #unsuited: UnsuitedRows;
  #last: { readonly asks: Asks; readonly openings: Openings } | null = null;
  /** Nodes that could take some job, if it were small enough. */
  #openCount: number;
  #turn: number;

  constructor(rooms: readonly Room[]) {
    this.#rooms = rooms;
    this.#unsuited = new UnsuitedRows(rooms);
    this.#turn = rooms.reduce((newest, { turn }) => Math.max(newest, turn), 0);
    this.#openCount = rooms.filter((room) => closedTo(room) === null && room.freeSlots > 0).length;
  }

  /** False when no node would accept any of these even if it were idle. */
  suit(row: readonly Least[]): boolean {
    if (this.#unsuited.has(row)) return false;
    if (row.some(({ asks }) => !this.for(asks).isNone)) return true;
    this.#unsuited.add(row);
    return false;
  }

  /** A hundred thousand pending jobs cost nothing while every node is full or reserved. */
  get isNone(): boolean {
    return this.#openCount === 0;
  }

  /** The candidate nodes for jobs with these requirements. */
  for(asks: Asks): Openings {
    // Kinds with the same requirements are usually adjacent.
    if (this.#last?.asks === asks) return this.#last.openings;
    if (!this.#isOffered(asks)) return this.#none;
    const openings = this.#openings.get(asks) ?? this.#find(asks);
    this.#last = { asks, openings };
    return openings;
  }

  take(room: Room, demand: Demand): void {
    take(room, demand);
    this.#turn += 1;
    room.turn = this.#turn;
    if (room.freeSlots === 0) this.#openCount -= 1;
    this.#onLess(room);
  }

  /** Reserves a node for a job that fits nowhere yet. */
  keep(room: Room): void {
    room.isReserved = true;
    if (room.freeSlots > 0) this.#openCount -= 1;
    this.#onLess(room);
  }

  #onLess(room: Room): void {
    for (const openings of this.#openings.values()) openings.onLess(room);
  }

  /** Rejects, without scanning the nodes, the many jobs that need something that no node has. */
  #isOffered({ needs, principal, requires }: Asks): boolean {
    if (requires.length === 0 && needs.length === 0) return true;
    this.#labels ??= new Set(this.#rooms.flatMap(({ node }) => labelsOf(node)));
    const labels = this.#labels;
    if (!requires.every((label) => labels.has(label))) return false;
    return principal !== "" || needs.every(({ label }) => labels.has(label));
  }

  #find(asks: Asks): Openings {
    const attemptable = this.#attemptable(asks);
    const suited = this.#rooms.filter(
      (room) => room.node.slots > 0 && unsuitedFor(room, attemptable) === null,
    );
    const openings = new Openings(suited);
    this.#openings.set(asks, openings);
    return openings;
  }

  /**
   * When no node has the requested driver, the job is placed regardless. The node then fails it
   * with a reason (`no-docker`), which is more useful than waiting forever.
   */
  #attemptable(asks: Asks): Asks {
    return this.#rooms.some((room) => hasDriver(room, asks)) ? asks : { ...asks, drivers: [] };
  }
}

/** Includes every form in which a job may request them. */
const labelsOf = ({ id, labels }: NodeRecord): readonly string[] =>
  Object.entries({ ...labels, [NAME_LABEL]: id }).flatMap(([name, value]) => [
    name,
    `${name}=${value}`,
  ]);
