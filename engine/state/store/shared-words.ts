import { isFull } from "../../model/limits.ts";

/** Interns principals. Otherwise every job decoded from the log would hold its own string. */
export class SharedWords {
  readonly #words = new Map<string, string>();

  shared(word: string): string {
    const known = this.#words.get(word);
    if (known !== undefined) return known;
    if (!isFull("internedOwners", this.#words.size)) this.#words.set(word, word);
    return word;
  }
}
