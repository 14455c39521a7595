import type { Room } from "./room.ts";

/**
 * Ranks nodes by score as their capacity changes. Each is scored once, and again only after a
 * change, because finding the minimum of thousands of scores is far cheaper than computing them.
 */
export class RankedRooms {
  readonly #rooms: readonly Room[];
  readonly #score: (room: Room) => number;
  readonly #scores: Float64Array;

  /** Infinity excludes a node. On a tie, the first node wins. */
  constructor(rooms: readonly Room[], score: (room: Room) => number) {
    this.#rooms = rooms;
    this.#score = score;
    this.#scores = Float64Array.from(rooms, score);
  }

  get lowest(): Room | undefined {
    const scores = this.#scores;
    let best = -1;
    let bestScore = Number.POSITIVE_INFINITY;
    for (let at = 0; at < scores.length; at++) {
      const score = scores[at] ?? bestScore;
      if (score >= bestScore) continue;
      best = at;
      bestScore = score;
    }
    return this.#rooms[best];
  }

  onChange(at: number, room: Room): void {
    this.#scores[at] = this.#score(room);
  }
}
