const CLOSERS: ReadonlyMap<string, string> = new Map([
  ...["while", "until", "for", "select"].map((word) => [word, "done"] as const),
  ["{", "}"],
  ["(", ")"],
]);

/**
 * The parts of a script that can run again, or later than the code below them: loops, and what may
 * be the body of a function.
 */
export class RepeatedCode {
  readonly #closers: string[] = [];
  /** The offsets at which the outermost parts start and end, in turn. */
  readonly #bounds: number[] = [];

  /** Takes the first word of each command, in the order of the script. */
  add(word: string, offset: number): void {
    const wasInside = this.#closers.length > 0;
    const closer = CLOSERS.get(word);
    if (closer !== undefined) this.#closers.push(closer);
    else if (word === this.#closers.at(-1)) this.#closers.pop();
    if (wasInside !== this.#closers.length > 0) this.#bounds.push(offset);
  }

  includes(offset: number): boolean {
    let [low, high] = [0, this.#bounds.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#bounds[middle] ?? 0) <= offset) low = middle + 1;
      else high = middle;
    }
    return low % 2 === 1;
  }
}
