import { asBuffer } from "../../lib/bytes/as-buffer.ts";
import { crc32c } from "../../lib/bytes/crc32c.ts";
import { pipelined } from "../../platform/pipelined.ts";

/**
 * The container of everything that nl stores: content, then an index as JSON, then the length of the
 * index. These bytes are cut into blocks, each followed by its CRC-32C, so that a part of a pack can
 * be read and checked without hashing all of it.
 */

export const BLOCK_BYTES = 64 * 1024;
const CHECK_BYTES = 4;
const STORED_BLOCK_BYTES = BLOCK_BYTES + CHECK_BYTES;
/** Reads grow to this size, so that the first bytes arrive soon on a slow link. */
const BLOCKS_PER_READ = 16;
const LENGTH_BYTES = 4;
const INDEX_BYTES_MAX = 64 * 1024 * 1024;

/** Stored bytes, wherever they are. */
export type PackSource = {
  readonly sizeBytes: number;
  /** Returns bytes that pass `isIntact`, from another copy if necessary, or throws. */
  read(
    offset: number,
    length: number,
    isIntact: (bytes: Uint8Array) => boolean,
  ): Promise<Uint8Array>;
};

/** Verified content, without the checksums. */
type Window = { readonly offset: number; readonly bytes: Buffer };

/** `index` is called after the last content. */
export async function* writePack(
  content: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  index: () => unknown,
): AsyncGenerator<Uint8Array> {
  let [parts, length]: [Uint8Array[], number] = [[], 0];
  for await (const part of content) {
    parts.push(part);
    length += part.length;
    if (length < BLOCK_BYTES) continue;
    const bytes = Buffer.concat(parts);
    length %= BLOCK_BYTES;
    parts = [bytes.subarray(bytes.length - length)];
    yield withChecksums(bytes.subarray(0, bytes.length - length));
  }
  yield withChecksums(Buffer.concat([...parts, packTrailer(index())]));
}

/** What follows the content. */
export function packTrailer(index: unknown): Buffer {
  const json = Buffer.from(JSON.stringify(index));
  return Buffer.concat([json, uint32(json.length)]);
}

/** The stored form of whole blocks. Only the last block of a pack may be short. */
export function withChecksums(bytes: Buffer): Buffer {
  const stored: Buffer[] = [];
  for (let offset = 0; offset < bytes.length; offset += BLOCK_BYTES) {
    const block = bytes.subarray(offset, offset + BLOCK_BYTES);
    stored.push(block, uint32(crc32c(0, block)));
  }
  return Buffer.concat(stored);
}

/** Where the start of a block, or the end of the pack, is stored. */
export const storedOffset = (offset: number): number =>
  offset + CHECK_BYTES * Math.ceil(offset / BLOCK_BYTES);

/** For the numbers in a pack. A personal worker can write any content with valid checksums. */
export const isCount = (value: number): boolean => Number.isSafeInteger(value) && value >= 0;

export const areBlocksIntact = (stored: Uint8Array): boolean =>
  blocksOf(stored).every(isBlockIntact);

/** Reads one pack. Throws if it is damaged. */
export class PackReader {
  readonly #source: PackSource;
  /** Without the checksums. */
  readonly #length: number;
  #blocksPerRead = 2;
  #window: Window = { offset: 0, bytes: Buffer.alloc(0) };

  constructor(source: PackSource) {
    this.#source = source;
    this.#length =
      source.sizeBytes - CHECK_BYTES * Math.ceil(source.sizeBytes / STORED_BLOCK_BYTES);
  }

  /** The index, and the length of the content before it. */
  async index<Index>(): Promise<{ readonly index: Index; readonly contentBytes: number }> {
    const end = this.#length - LENGTH_BYTES;
    const indexBytes = (await this.read(end, LENGTH_BYTES)).readUInt32LE(0);
    if (indexBytes > INDEX_BYTES_MAX) throw new Error("its index is too large");
    const contentBytes = end - indexBytes;
    return { index: JSON.parse(`${await this.read(contentBytes, indexBytes)}`), contentBytes };
  }

  async read(offset: number, length: number): Promise<Buffer> {
    const { offset: start, bytes } = this.#window;
    const [from, to] = [offset - start, offset + length - start];
    if (from >= 0 && to <= bytes.length) return bytes.subarray(from, to);
    return Buffer.concat(await Array.fromAsync(this.chunks(offset, length)));
  }

  /** In chunks of at most `chunkBytes`. */
  async *chunks(offset: number, length: number, chunkBytes = length): AsyncGenerator<Buffer> {
    const end = offset + length;
    if (offset < 0 || end > this.#length) throw new Error("it is truncated");
    let position = offset;
    for await (const window of this.#windows(offset, end)) {
      this.#window = window;
      const { offset: start, bytes } = window;
      while (position < Math.min(end, start + bytes.length)) {
        const chunk = bytes.subarray(
          position - start,
          Math.min(end, position + chunkBytes) - start,
        );
        position += chunk.length;
        yield chunk;
      }
    }
  }

  *#reads(offset: number, end: number): Generator<() => Promise<Window>> {
    for (let position = offset; position < end;) {
      const [block, count] = [Math.floor(position / BLOCK_BYTES), this.#blocksPerRead];
      this.#blocksPerRead = Math.min(2 * count, BLOCKS_PER_READ);
      position = (block + count) * BLOCK_BYTES;
      yield () => this.#readBlocks(block, count);
    }
  }

  async *#windows(offset: number, end: number): AsyncGenerator<Window> {
    const last = this.#window;
    const lastEnd = last.offset + last.bytes.length;
    const isInLast = offset >= last.offset && offset < lastEnd;
    if (isInLast) yield last;
    yield* pipelined(this.#reads(isInLast ? lastEnd : offset, end));
  }

  async #readBlocks(block: number, count: number): Promise<Window> {
    const from = block * STORED_BLOCK_BYTES;
    const length = Math.min(count * STORED_BLOCK_BYTES, this.#source.sizeBytes - from);
    const isIntact = (stored: Uint8Array): boolean =>
      stored.length === length && areBlocksIntact(stored);
    const stored = await this.#source.read(from, length, isIntact);
    const contents = blocksOf(stored).map((one) => one.subarray(0, -CHECK_BYTES));
    return { offset: block * BLOCK_BYTES, bytes: Buffer.concat(contents) };
  }
}

function blocksOf(stored: Uint8Array): readonly Buffer[] {
  const bytes = asBuffer(stored);
  return Array.from({ length: Math.ceil(bytes.length / STORED_BLOCK_BYTES) }, (_, at) =>
    bytes.subarray(at * STORED_BLOCK_BYTES, (at + 1) * STORED_BLOCK_BYTES),
  );
}

const isBlockIntact = (block: Buffer): boolean =>
  block.length > CHECK_BYTES &&
  crc32c(0, block.subarray(0, -CHECK_BYTES)) === block.readUInt32LE(block.length - CHECK_BYTES);

export function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32LE(value);
  return bytes;
}
