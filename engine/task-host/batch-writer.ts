type Options<Message> = {
  /** Removes and returns the next batch, or null. It calls `soon` if it leaves items behind. */
  readonly take: () => Message | null;
  readonly write: (message: Message, done: () => void) => void;
};

/**
 * Writes batches to a stream, one at a time. While the reader is slow, items stay with their owner,
 * which can replace or withdraw them.
 */
export class BatchWriter<Message> {
  readonly #options: Options<Message>;
  #timer: Timer | null = null;
  #isDue = false;
  #isBusy = false;
  #isClosed = false;

  constructor(options: Options<Message>) {
    this.#options = options;
  }

  /** Writes after the current turn of the event loop, which may add more items. */
  soon(): void {
    this.#isDue = true;
    if (this.#isBusy) return;
    this.#isBusy = true;
    setImmediate(() => this.#writeNext());
  }

  within(millis: number): void {
    this.#timer ??= setTimeout(() => this.soon(), millis);
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer ?? undefined);
  }

  #writeNext(): void {
    if (!this.#isDue || this.#isClosed) {
      this.#isBusy = false;
      return;
    }
    this.#isDue = false;
    clearTimeout(this.#timer ?? undefined);
    this.#timer = null;
    const message = this.#options.take();
    if (message === null) this.#isBusy = false;
    else this.#options.write(message, () => this.#writeNext());
  }
}
