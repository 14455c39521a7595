/** A task that floods its output is throttled to this rate, so that it does not slow others. */
const BYTES_PER_WINDOW_MAX = 12 * 1024 * 1024;
const WINDOW_MILLIS = 100;

/** Limits one output stream to about 120 MB per second. */
export class OutputThrottle {
  #windowStart = performance.now();
  #windowBytes = 0;

  /** Counts the bytes read, and returns how many milliseconds to pause reading. */
  pauseAfter(byteCount: number): number {
    const elapsed = performance.now() - this.#windowStart;
    if (elapsed >= WINDOW_MILLIS) {
      this.#windowStart += elapsed;
      this.#windowBytes = 0;
    }
    this.#windowBytes += byteCount;
    if (this.#windowBytes <= BYTES_PER_WINDOW_MAX) return 0;
    // Each chunk is a separate buffer whose size the garbage collector does not see.
    Bun.gc(true);
    return Math.max(1, WINDOW_MILLIS - (performance.now() - this.#windowStart));
  }
}
