export type ReaderTurns = Readonly<Record<"watch" | "list" | "download", Turns>>;

/**
 * How many large readers a server with this much memory serves at once. Each kind has its own queue,
 * so that a stalled download delays no list.
 */
export function readerTurns(memoryBytes: number): ReaderTurns {
  const turns = (mebibytesEach: number, least: number): Turns =>
    new Turns(Math.max(least, Math.floor(memoryBytes / (mebibytesEach * 1024 ** 2))));
  // A client reads ahead in up to 16 downloads, which must leave a turn for the one that it awaits.
  return { watch: turns(32, 4), list: turns(64, 4), download: turns(16, 32) };
}

/** A semaphore whose waiters are served in order. */
export class Turns {
  readonly #capacity: number;
  readonly #served = new Set<object>();
  readonly #waiting = new Map<object, () => void>();
  /** The holders that were asked to end their turn. */
  readonly #leaving = new Set<object>();

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  /** True if the holder has a turn. Otherwise it waits, and `onTurn` is called once it has one. */
  request(holder: object, onTurn: () => void): boolean {
    if (this.#served.size < this.#capacity) this.#served.add(holder);
    if (this.#served.has(holder)) return true;
    this.#waiting.set(holder, onTurn);
    return false;
  }

  /** Ends the turn of the holder, or its wait. */
  release(holder: object): void {
    this.#waiting.delete(holder);
    this.#leaving.delete(holder);
    if (!this.#served.delete(holder)) return;
    const [next] = this.#waiting;
    if (next === undefined) return;
    const [waiter, onTurn] = next;
    this.#waiting.delete(waiter);
    this.#served.add(waiter);
    onTurn();
  }

  /** True once, if the holder should end its turn: some waiter is not about to get another. */
  shouldLeave(holder: object): boolean {
    if (this.#leaving.has(holder) || this.#waiting.size <= this.#leaving.size) return false;
    this.#leaving.add(holder);
    return true;
  }

  /** Waits for a turn. Returns the function that ends it, which is also its holder. */
  take(): Promise<() => void> {
    return new Promise((resolve) => {
      const end = (): void => this.release(end);
      if (this.request(end, () => resolve(end))) resolve(end);
    });
  }
}
