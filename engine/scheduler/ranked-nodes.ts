import type { Capacity } from "./capacity.ts";

/**
 * Ranks nodes by score as their capacity changes. Each is scored once, and again only after a
 * change, because finding the minimum of thousands of scores is far cheaper than computing them.
 */
export class RankedNodes {
  readonly #capacities: readonly Capacity[];
  readonly #score: (capacity: Capacity) => number;
  readonly #scores: Float64Array;

  /** Infinity excludes a node. On a tie, the first node wins. */
  constructor(capacities: readonly Capacity[], score: (capacity: Capacity) => number) {
    this.#capacities = capacities;
    this.#score = score;
    this.#scores = Float64Array.from(capacities, score);
  }

  get lowest(): Capacity | undefined {
    const scores = this.#scores;
    let best = -1;
    let bestScore = Number.POSITIVE_INFINITY;
    for (let at = 0; at < scores.length; at++) {
      const score = scores[at] ?? bestScore;
      if (score >= bestScore) continue;
      best = at;
      bestScore = score;
    }
    return this.#capacities[best];
  }

  onChange(at: number, capacity: Capacity): void {
    this.#scores[at] = this.#score(capacity);
  }
}
