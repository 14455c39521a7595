/** Keeps the items with the highest scores; among equal scores, those added first. */
export class TopList<T> {
  readonly #limit: number;
  readonly #kept: { readonly item: T; readonly score: number }[] = [];
  #lowest = Number.NEGATIVE_INFINITY;
  #total = 0;

  constructor(limit: number) {
    this.#limit = limit;
  }

  /** The number of items that were added. */
  get total(): number {
    return this.#total;
  }

  add(item: T, score: number): void {
    this.#total += 1;
    if (score <= this.#lowest) return;
    if (this.#kept.push({ item, score }) >= 2 * this.#limit) this.#trim();
  }

  /** Highest score first. */
  items(): T[] {
    this.#trim();
    return this.#kept.map(({ item }) => item);
  }

  #trim(): void {
    this.#kept.sort((a, b) => b.score - a.score).splice(this.#limit);
    this.#lowest = this.#kept[this.#limit - 1]?.score ?? this.#lowest;
  }
}
