import {
  extendChecksum,
  type InputChecksum,
  NO_INPUT,
} from "../../../engine/model/wire/input-checksum.ts";

/** The maximum number of bytes in flight. */
export const CHUNK_BYTES_MAX = 4 * 1024 * 1024;

export type BufferedChunk = {
  readonly data: Uint8Array;
  /** This is the last chunk. */
  readonly end: boolean;
};

/** Reads at most one chunk ahead while another is in flight. */
export class BufferedInput {
  readonly #waiting = new Set<() => void>();
  readonly #isCompared: boolean;
  #parts: Uint8Array[] = [];
  #bytes = 0;
  #dropped = NO_INPUT;
  #isWhole = false;
  /** The error that ended the source early, if any. */
  #failure: unknown = null;

  /** Only an input that `isCompared` has a checksum, which costs as much as sending it. */
  constructor(source: AsyncIterable<Uint8Array>, { isCompared }: { readonly isCompared: boolean }) {
    this.#isCompared = isCompared;
    void this.#gather(source);
  }

  get dropped(): InputChecksum {
    return this.#dropped;
  }

  /**
   * Returns the next chunk without consuming it; empty if nothing arrives within `millis`.
   * Rethrows an error of the source, so that truncated input is not mistaken for end of input.
   */
  async peek(millis: number, bytesMax: number): Promise<BufferedChunk> {
    if (this.#bytes === 0 && !this.#isWhole) await this.#changed(millis);
    if (this.#bytes === 0 && this.#failure !== null) throw this.#failure;
    const data = this.#joined(bytesMax).subarray(0, bytesMax);
    const isLast = this.#isWhole && this.#failure === null;
    return { data, end: isLast && data.length === this.#bytes };
  }

  /** Consumes at most the bytes of the last `peek`, all of which are in the first part. */
  drop(bytes: number): void {
    const first = bytes === 0 ? undefined : this.#parts.shift();
    if (first === undefined) return;
    this.#dropped = this.#isCompared
      ? extendChecksum(this.#dropped, first.subarray(0, bytes))
      : { ...NO_INPUT, bytes: this.#dropped.bytes + bytes };
    if (first.length > bytes) this.#parts.unshift(first.subarray(bytes));
    this.#bytes -= bytes;
    this.#notify();
  }

  async #gather(source: AsyncIterable<Uint8Array>): Promise<void> {
    try {
      for await (const part of source) {
        this.#parts.push(part);
        this.#bytes += part.length;
        this.#notify();
        while (this.#bytes >= 2 * CHUNK_BYTES_MAX) await this.#changed();
      }
    } catch (error) {
      this.#failure = error;
    }
    this.#isWhole = true;
    this.#notify();
  }

  /** Merges the leading parts into one, up to `bytesMax`. Later parts are not copied. */
  #joined(bytesMax: number): Uint8Array {
    let count = 0;
    for (let bytes = 0; count < this.#parts.length && bytes < bytesMax; count++) {
      bytes += this.#parts[count]?.length ?? 0;
    }
    const [first] = this.#parts;
    if (first !== undefined && count === 1) return first;
    const joined = Buffer.concat(this.#parts.slice(0, count));
    this.#parts.splice(0, count, joined);
    return joined;
  }

  #changed(millis?: number): Promise<void> {
    return new Promise((resolve) => {
      const finish = (): void => {
        clearTimeout(timer);
        this.#waiting.delete(finish);
        resolve();
      };
      const timer = millis === undefined ? undefined : setTimeout(finish, millis);
      this.#waiting.add(finish);
    });
  }

  #notify(): void {
    for (const finish of [...this.#waiting]) finish();
  }
}
