import type { OutputChunk, OutputReader } from "../../platform/output-reader.ts";

/** The output of one fake task, in memory. */
export class FakeOutput {
  #bytes = Buffer.alloc(0);
  /** The stream of the whole output. */
  #stream: OutputChunk["stream"] = "stdout";
  #isClosed = false;
  readonly #followers = new Set<() => void>();

  get length(): number {
    return this.#bytes.length;
  }

  write(data: string | Uint8Array, stream: OutputChunk["stream"]): void {
    this.#stream = stream;
    this.#bytes = Buffer.concat([this.#bytes, Buffer.from(data)]);
    for (const notify of [...this.#followers]) notify();
  }

  close(): void {
    this.#isClosed = true;
    for (const notify of [...this.#followers]) notify();
  }

  async *read(request: Parameters<OutputReader["read"]>[0]): AsyncGenerator<OutputChunk> {
    const { follow, tailBytes, signal } = request;
    let offset = Math.max(request.offset, tailBytes > 0 ? this.length - tailBytes : 0);
    for (;;) {
      const data = this.#bytes.subarray(offset);
      const complete = this.#isClosed || !follow;
      yield { offset, stream: this.#stream, data, skippedBytes: 0, skippedCause: "", complete };
      offset += data.length;
      if (complete || signal.aborted) return;
      if (!this.#isClosed && offset >= this.length) await this.#nextChange(signal);
    }
  }

  #nextChange(signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const notify = (): void => {
        this.#followers.delete(notify);
        resolve();
      };
      this.#followers.add(notify);
      signal.addEventListener("abort", notify);
    });
  }
}
