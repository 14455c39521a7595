import { readSync, writeFileSync, writeSync } from "node:fs";
import { type FileHandle, open, unlink } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { crc32 } from "node:zlib";
import { cloneRange } from "../libc.ts";
import { syncInSteps } from "./sync-in-steps.ts";

/** An entry of an archive or pack. `writeTo` fills an empty file with its content. */
export type Member<Header> = Header & { readonly writeTo: (fd: number) => Promise<void> };

type Extent = { readonly position: number; readonly sizeBytes: number; readonly crc: number };
type Target = {
  readonly fd: number;
  readonly buffer: Buffer;
  readonly onBytes: (bytes: number) => void;
};

const CHUNK_BYTES = 1024 * 1024;
/** A reflink needs whole blocks, and no file system has larger ones. */
const BLOCK_BYTES = 64 * 1024;

/**
 * The decoded members of one input. Their contents are in a file without a name, which no job can
 * open and no crash leaves behind. Their headers and checksums are in memory.
 */
export class CachedInput<Header> {
  readonly #file: FileHandle;
  readonly #members: (readonly [Header, Extent])[] = [];
  #sizeBytes = 0;
  #canClone = true;

  private constructor(file: FileHandle) {
    this.#file = file;
  }

  static async create<Header>(directory: string): Promise<CachedInput<Header>> {
    const path = join(directory, `input-${crypto.randomUUID()}`);
    const file = await open(path, "wx+", 0o600);
    await unlink(path);
    return new CachedInput(file);
  }

  async add(header: Header, sizeBytes: number, content: AsyncIterable<Buffer>): Promise<void> {
    const gapBytes = (BLOCK_BYTES - (this.#sizeBytes % BLOCK_BYTES)) % BLOCK_BYTES;
    if (sizeBytes >= CHUNK_BYTES) this.#append(Buffer.alloc(gapBytes));
    const position = this.#sizeBytes;
    const onWritten = syncInSteps(this.#file.fd, sizeBytes);
    let crc = 0;
    for await (const chunk of content) {
      crc = crc32(chunk, crc);
      this.#append(chunk);
      await onWritten(chunk.length);
    }
    this.#members.push([header, { position, sizeBytes, crc }]);
  }

  /** `writeTo` throws if the content is damaged. */
  async *members(onBytes: (bytes: number) => void): AsyncGenerator<Member<Header>> {
    const buffer = Buffer.allocUnsafe(CHUNK_BYTES);
    for (const [header, extent] of this.#members) {
      yield { ...header, writeTo: (fd) => this.#copy(extent, { fd, buffer, onBytes }) };
      // The lease and other tasks must not wait for all files.
      await setImmediate();
    }
  }

  close(): Promise<void> {
    return this.#file.close().catch(() => undefined);
  }

  #append(bytes: Buffer): void {
    writeFileSync(this.#file.fd, bytes);
    this.#sizeBytes += bytes.length;
  }

  async #copy(extent: Extent, { fd, buffer, onBytes }: Target): Promise<void> {
    const onWritten = syncInSteps(fd, extent.sizeBytes);
    let crc = 0;
    for (let offset = 0; offset < extent.sizeBytes; offset += CHUNK_BYTES) {
      const length = Math.min(CHUNK_BYTES, extent.sizeBytes - offset);
      const source = { fd: this.#file.fd, position: extent.position + offset, length };
      const chunk = buffer.subarray(0, readSync(source.fd, buffer, 0, length, source.position));
      crc = crc32(chunk, crc);
      const isWhole = length === CHUNK_BYTES;
      if (isWhole) this.#canClone &&= cloneRange(source, fd, offset);
      if (!(isWhole && this.#canClone)) writeAt(fd, chunk, offset);
      if (!this.#canClone) await onWritten(length);
      onBytes(length);
      if (isWhole) await setImmediate();
    }
    if (crc !== extent.crc) throw new Error("a cached input is damaged");
  }
}

function writeAt(fd: number, bytes: Buffer, position: number): void {
  for (let at = 0; at < bytes.length;) {
    at += writeSync(fd, bytes, at, bytes.length - at, position + at);
  }
}
