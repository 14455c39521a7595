/** Data that the watch stream lacks. */
export type Poll = {
  /** The pause between the end of one request and the next. */
  readonly pauseMillis: number;
  readonly isWanted: () => boolean;
  readonly read: () => Promise<void>;
};

/** Repeats a request while its data is on screen, one at a time. */
export class Poller {
  readonly #poll: Poll;
  #dueAt = 0;
  #isReading = false;
  #isClosed = false;

  constructor(poll: Poll) {
    this.#poll = poll;
  }

  /** Called after every change of the store, and with its clock. */
  sync(): void {
    if (this.#isClosed || this.#isReading || performance.now() < this.#dueAt) return;
    if (!this.#poll.isWanted()) return;
    this.#isReading = true;
    void this.#poll.read().finally(() => {
      this.#isReading = false;
      this.#dueAt = performance.now() + this.#poll.pauseMillis;
    });
  }

  close(): void {
    this.#isClosed = true;
  }
}
