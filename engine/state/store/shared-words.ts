const WORDS_MAX = 10_000;

/** Interns principals. Otherwise every job decoded from the log would hold its own string. */
export class SharedWords {
  readonly #words = new Map<string, string>();

  shared(word: string): string {
    const known = this.#words.get(word);
    if (known !== undefined) return known;
    if (this.#words.size < WORDS_MAX) this.#words.set(word, word);
    return word;
  }
}
