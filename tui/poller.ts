/** Data that the watch stream lacks. */
export type Poll = {
  /** The pause between the end of one request and the next, if not the usual one. */
  readonly pauseMillis?: number;
  readonly isWanted: () => boolean;
  /** What is requested. When it changes, the pause ends. */
  readonly key?: () => string;
  readonly read: () => Promise<void>;
};

const PAUSE_MILLIS = 1_500;
/** A slow search pauses this many times as long as it took, so that it cannot occupy a server. */
const PAUSE_FACTOR = 5;
const SLOW_PAUSE_MILLIS_MAX = 15_000;

/** Repeats a request while its data is on screen, one at a time. */
export class Poller {
  readonly #poll: Poll;
  #dueAt = 0;
  #key: string | undefined;
  #isReading = false;
  #isClosed = false;

  constructor(poll: Poll) {
    this.#poll = poll;
  }

  /** Called after every change of the store, and with its clock. */
  sync(): void {
    if (this.#isClosed || this.#isReading || !this.#poll.isWanted()) return;
    const [key, began] = [this.#poll.key?.(), performance.now()];
    if (key === this.#key && began < this.#dueAt) return;
    this.#key = key;
    this.#isReading = true;
    void this.#poll.read().finally(() => {
      this.#isReading = false;
      const now = performance.now();
      const slow = key ? Math.min(SLOW_PAUSE_MILLIS_MAX, (now - began) * PAUSE_FACTOR) : 0;
      this.#dueAt = now + Math.max(this.#poll.pauseMillis ?? PAUSE_MILLIS, slow);
    });
  }

  close(): void {
    this.#isClosed = true;
  }
}
