/** Four other servers together send no more than the smallest server accepts from its users. */
export const WINDOW_BYTES = 8 * 1024 ** 2;
/** The limits on open calls bound smaller requests, and the cluster's own calls must not wait. */
const SMALL_BYTES_MAX = 16 * 1024;

/** Gets the function to call when the answer has arrived, or null if the wait has timed out. */
type OnTurn = (leave: (() => void) | null) => void;

type Waiter = { readonly bytes: number; readonly onTurn: OnTurn; readonly timer: Timer };

/**
 * Limits the large requests that one node has not answered yet, because it may have less memory than
 * the sender. The others wait in order, which needs no memory beyond what the sender holds anyway.
 */
export class SendWindow {
  readonly #waiters = new Set<Waiter>();
  #freeBytes = WINDOW_BYTES;

  /** Calls `onTurn` synchronously if the request need not wait. */
  enter(sizeBytes: number, waitMillis: number, onTurn: OnTurn): void {
    if (sizeBytes <= SMALL_BYTES_MAX) {
      onTurn(() => {});
      return;
    }
    const giveUp = (): void => {
      this.#waiters.delete(waiter);
      onTurn(null);
      this.#admit();
    };
    const bytes = Math.min(sizeBytes, WINDOW_BYTES);
    const waiter = { bytes, onTurn, timer: setTimeout(giveUp, waitMillis) };
    this.#waiters.add(waiter);
    this.#admit();
  }

  #admit(): void {
    for (const waiter of this.#waiters) {
      if (waiter.bytes > this.#freeBytes) return;
      this.#waiters.delete(waiter);
      clearTimeout(waiter.timer);
      this.#freeBytes -= waiter.bytes;
      waiter.onTurn(() => {
        this.#freeBytes += waiter.bytes;
        this.#admit();
      });
    }
  }
}
