/** A non-blocking semaphore that limits concurrent calls. */
export class Gate {
  readonly #capacity: number;
  #inside = 0;

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  /** Returns null when full, or else an idempotent release function. */
  enter(): (() => void) | null {
    if (this.#inside >= this.#capacity) return null;
    this.#inside += 1;
    let isInside = true;
    return () => {
      if (isInside) this.#inside -= 1;
      isInside = false;
    };
  }
}
