/** As much as is on its way at a time. */
const CHUNK_BYTES_MAX = 4 * 1024 * 1024;

export type BufferedChunk = {
  readonly data: Uint8Array;
  /** Nothing comes after it. */
  readonly end: boolean;
};

/** Reads ahead while a chunk is on its way, at most one further chunk. */
export class BufferedInput {
  readonly #waiting = new Set<() => void>();
  #parts: Uint8Array[] = [];
  #bytes = 0;
  #isWhole = false;
  /** Why it could not be read to its end. */
  #failure: unknown = null;

  constructor(source: AsyncIterable<Uint8Array>) {
    void this.#gather(source);
  }

  /**
   * The next chunk, without letting go of it; empty when nothing has come for so long. Throws where the
   * source did: what is missing then must not pass for an end.
   */
  async peek(millis: number): Promise<BufferedChunk> {
    if (this.#bytes === 0 && !this.#isWhole) await this.#changed(millis);
    if (this.#bytes === 0 && this.#failure !== null) throw this.#failure;
    const data = this.#joined().subarray(0, CHUNK_BYTES_MAX);
    const isLast = this.#isWhole && this.#failure === null;
    return { data, end: isLast && data.length === this.#bytes };
  }

  /** At most what was peeked at: the first part has all of that. */
  drop(bytes: number): void {
    if (bytes === 0) return;
    const rest = this.#parts.shift()?.subarray(bytes);
    if (rest !== undefined && rest.length > 0) this.#parts.unshift(rest);
    this.#bytes -= bytes;
    this.#tell();
  }

  async #gather(source: AsyncIterable<Uint8Array>): Promise<void> {
    try {
      for await (const part of source) {
        this.#parts.push(part);
        this.#bytes += part.length;
        this.#tell();
        while (this.#bytes >= 2 * CHUNK_BYTES_MAX) await this.#changed();
      }
    } catch (error) {
      this.#failure = error;
    }
    this.#isWhole = true;
    this.#tell();
  }

  /** The first part, made as long as a chunk where there is as much: what is behind it is not copied. */
  #joined(): Uint8Array {
    let count = 0;
    for (let bytes = 0; count < this.#parts.length && bytes < CHUNK_BYTES_MAX; count++) {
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

  #tell(): void {
    for (const finish of [...this.#waiting]) finish();
  }
}
