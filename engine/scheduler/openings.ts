import type { Demand } from "../state/demand.ts";
import { RankedRooms } from "./ranked-rooms.ts";
import type { Room } from "./room.ts";

type Size = { readonly cpuMillis: number; readonly memoryBytes: number };

/**
 * The candidate nodes that one plan still has for jobs with the same requirements. Tracking the
 * maximum free capacity lets it reject most demands without scanning nodes, so a plan can skip
 * hundreds of thousands of distinct ones. Within a plan, nodes only fill up and close.
 */
export class Openings {
  /** All nodes not reserved for an earlier job, and possibly some that are. */
  #rooms: readonly Room[];
  #mostFree: Size;
  #mostInAll: Size;
  #isExact = true;
  /** The position of each node when the plan began. */
  readonly #places: ReadonlyMap<Room, number>;
  readonly #all: readonly Room[];
  readonly #ranked = new Map<Demand, RankedRooms>();

  constructor(rooms: readonly Room[]) {
    this.#rooms = rooms;
    this.#all = rooms;
    this.#places = new Map(rooms.map((room, at) => [room, at]));
    this.#mostFree = mostFree(rooms);
    this.#mostInAll = mostInAll(rooms);
  }

  /** No node meets the requirements, regardless of free capacity. */
  get isNone(): boolean {
    return this.#all.length === 0;
  }

  mayFit = (demand: Size): boolean => isWithin(demand, this.#mostFree);

  mayHold = (demand: Size): boolean => isWithin(demand, this.#mostInAll);

  /** The nodes with enough free capacity now. */
  fitting(demand: Demand): readonly Room[] {
    return this.#look((room) => hasRoom(room, demand));
  }

  /** The nodes that would have enough capacity if they were idle. */
  holding(demand: Demand): readonly Room[] {
    return this.#look(({ node }) => isWithin(demand, node));
  }

  /**
   * The best node with enough free capacity. Only for scores that are the same for all jobs with
   * this demand throughout the plan.
   */
  best(demand: Demand, score: (room: Room) => number): Room | undefined {
    let ranked = this.#ranked.get(demand);
    if (ranked === undefined) {
      ranked = new RankedRooms(this.#all, (room) =>
        !room.isReserved && hasRoom(room, demand) ? score(room) : Number.POSITIVE_INFINITY,
      );
      this.#ranked.set(demand, ranked);
    }
    const { lowest } = ranked;
    if (lowest === undefined && !this.#isExact) this.#measure();
    return lowest;
  }

  /** Reports that a node's free capacity decreased. Ignored if it is not a candidate. */
  onLess(room: Room): void {
    this.#isExact = false;
    const at = this.#places.get(room);
    if (at === undefined) return;
    for (const ranked of this.#ranked.values()) ranked.onChange(at, room);
  }

  #look(isRight: (room: Room) => boolean): readonly Room[] {
    const rooms = this.#rooms.filter((room) => !room.isReserved && isRight(room));
    if (rooms.length === 0 && !this.#isExact) this.#measure();
    return rooms;
  }

  /** Called after a scan that found nothing, to avoid the next one. */
  #measure(): void {
    this.#rooms = this.#rooms.filter(({ isReserved }) => !isReserved);
    this.#mostFree = mostFree(this.#rooms);
    this.#mostInAll = mostInAll(this.#rooms);
    this.#isExact = true;
  }
}

const hasRoom = (room: Room, { cpuMillis, memoryBytes }: Demand): boolean =>
  room.freeSlots > 0 && room.freeCpuMillis >= cpuMillis && room.freeMemoryBytes >= memoryBytes;

const isWithin = (demand: Size, most: Size): boolean =>
  demand.cpuMillis <= most.cpuMillis && demand.memoryBytes <= most.memoryBytes;

const mostInAll = (rooms: readonly Room[]): Size => mostOf(rooms.map(({ node }) => node));

const mostFree = (rooms: readonly Room[]): Size =>
  mostOf(
    rooms
      .filter(({ freeSlots }) => freeSlots > 0)
      .map((room) => ({ cpuMillis: room.freeCpuMillis, memoryBytes: room.freeMemoryBytes })),
  );

function mostOf(sizes: readonly Size[]): Size {
  let [cpuMillis, memoryBytes] = [-1, -1];
  for (const size of sizes) {
    cpuMillis = Math.max(cpuMillis, size.cpuMillis);
    memoryBytes = Math.max(memoryBytes, size.memoryBytes);
  }
  return { cpuMillis, memoryBytes };
}
