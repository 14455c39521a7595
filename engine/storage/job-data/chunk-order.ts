import { EventEmitter, once } from "node:events";

/** Less than the timeout of a call between servers. */
const WAIT_MILLIS = 3_000;

/** Holds back the chunks of one upload that have overtaken an earlier one. */
export class ChunkOrder {
  readonly #events = new EventEmitter().setMaxListeners(0);
  #bytes = 0;
  /** A server that has missed a chunk must not delay every later one. */
  #hasGap = false;

  advance(bytes: number): void {
    this.#bytes = bytes;
    this.#hasGap = false;
    this.#events.emit("advance");
  }

  /** Resolves when the upload has reached `offset`, or is not expected to. */
  async turnOf(offset: number): Promise<void> {
    let signal: AbortSignal | undefined;
    while (this.#bytes < offset && !this.#hasGap) {
      signal ??= AbortSignal.timeout(WAIT_MILLIS);
      await once(this.#events, "advance", { signal }).catch(() => {
        this.#hasGap = true;
      });
    }
  }
}
