/** A FIFO semaphore: at most `count` operations run concurrently. */
export class Slots {
  #free: number;
  readonly #waiting = new Set<() => void>();

  constructor(count: number) {
    this.#free = count;
  }

  /** Returns null if `signal` aborted before the operation started. */
  async run<T>(work: () => Promise<T>, signal: AbortSignal): Promise<T | null> {
    if (signal.aborted) return null;
    if (this.#free > 0) this.#free -= 1;
    else if (!(await this.#turn(signal))) return null;
    try {
      return await work();
    } finally {
      this.#passOn();
    }
  }

  /** Returns false if the wait was aborted. */
  #turn(signal: AbortSignal): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const begin = (): void => {
      signal.removeEventListener("abort", giveUp);
      resolve(true);
    };
    const giveUp = (): void => {
      this.#waiting.delete(begin);
      resolve(false);
    };
    signal.addEventListener("abort", giveUp, { once: true });
    this.#waiting.add(begin);
    return promise;
  }

  /** Hands the slot directly to the next waiter, so that a later caller cannot take it. */
  #passOn(): void {
    const [next] = this.#waiting;
    if (next === undefined) {
      this.#free += 1;
      return;
    }
    this.#waiting.delete(next);
    next();
  }
}
