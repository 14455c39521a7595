/** Lets at most `count` chunks of work run at a time; the others wait in order. */
export class Slots {
  #free: number;
  readonly #waiting = new Set<() => void>();

  constructor(count: number) {
    this.#free = count;
  }

  /** Null: `signal` aborted while the work had not begun. */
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

  /** False: given up, and out of the queue. */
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

  /** Directly to the next one: nobody who comes later can take the slot in between. */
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
