import type { Least } from "../state/waiting-kinds.ts";
import type { Room } from "./room.ts";

/**
 * Queue rows whose requirements no node meets, regardless of capacity. Caching them means that a
 * hundred thousand distinct jobs are checked once instead of in every plan. This memoises a pure
 * function, and is valid until the nodes change.
 */
const unsuited = new WeakMap<readonly Least[], readonly Room[]>();
let lastRooms: readonly Room[] = [];

export class UnsuitedRows {
  readonly #rooms: readonly Room[];

  constructor(rooms: readonly Room[]) {
    if (!isAsBefore(lastRooms, rooms)) lastRooms = rooms;
    this.#rooms = lastRooms;
  }

  has(row: readonly Least[]): boolean {
    return unsuited.get(row) === this.#rooms;
  }

  add(row: readonly Least[]): void {
    unsuited.set(row, this.#rooms);
  }
}

const isAsBefore = (before: readonly Room[], rooms: readonly Room[]): boolean =>
  before.length === rooms.length &&
  rooms.every((room, i) => {
    const other = before[i];
    return (
      room.node === other?.node &&
      room.isSuspect === other.isSuspect &&
      room.isLowOnDisk === other.isLowOnDisk
    );
  });
