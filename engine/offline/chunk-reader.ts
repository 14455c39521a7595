import { open } from "node:fs/promises";

const CHUNK_BYTES = 256 * 1024;

/** Reads given numbers of bytes from chunks of any size. Each read is shorter only at the end. */
export class ChunkReader {
  readonly #chunks: AsyncIterator<Uint8Array>;
  #buffered: Uint8Array = new Uint8Array();

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.#chunks = chunks[Symbol.asyncIterator]();
  }

  async peek(bytes: number): Promise<Uint8Array> {
    while (this.#buffered.length < bytes) {
      const next = await this.#chunks.next();
      if (next.done === true) break;
      const isEmpty = this.#buffered.length === 0;
      this.#buffered = isEmpty ? next.value : Buffer.concat([this.#buffered, next.value]);
    }
    return this.#buffered.subarray(0, bytes);
  }

  async read(bytes: number): Promise<Uint8Array> {
    const found = await this.peek(bytes);
    this.#buffered = this.#buffered.subarray(found.length);
    return found;
  }

  /** Like `read`, without holding more than one chunk in memory. */
  async *stream(bytes: number): AsyncGenerator<Uint8Array> {
    for (let left = bytes; left > 0 && (await this.peek(1)).length > 0;) {
      const chunk = await this.read(Math.min(left, this.#buffered.length));
      left -= chunk.length;
      yield chunk;
    }
  }
}

/**
 * Reads only as fast as the chunks are consumed. The file is not open between chunks, because a
 * consumer that fails may never finish the generator. Throws file system errors.
 */
export async function* fileChunks(path: string): AsyncGenerator<Uint8Array> {
  for (let offset = 0; ;) {
    const chunk = await readChunk(path, offset);
    if (chunk.length === 0) return;
    offset += chunk.length;
    yield chunk;
  }
}

async function readChunk(path: string, offset: number): Promise<Uint8Array> {
  await using file = await open(path, "r");
  const buffer = new Uint8Array(CHUNK_BYTES);
  const { bytesRead } = await file.read(buffer, 0, CHUNK_BYTES, offset);
  return buffer.subarray(0, bytesRead);
}
