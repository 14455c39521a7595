import {
  closeSync,
  constants,
  fstatSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readSync,
  rmSync,
  writevSync,
} from "node:fs";
import { dirname } from "node:path";
import { assert } from "../../lib/assert.ts";
import { asBuffer } from "../../lib/bytes/as-buffer.ts";
import { crc32c } from "../../lib/bytes/crc32c.ts";
import { orNull, succeeds } from "../../lib/result.ts";
import { withReserve } from "../../storage/disk/failed-writes.ts";
import type { OutputStream } from "../drivers/task-driver.ts";

/** A chunk of output as stored in a file: a checksummed header, then the bytes. */
export type Frame = {
  readonly stream: OutputStream;
  /** Offset of the first byte in the attempt's combined output. */
  readonly offset: number;
  /** Position of the first byte within its own stream. */
  readonly streamOffset: number;
  /** The preceding bytes were lost because of a disk error. */
  readonly followsLoss: boolean;
  /** Unix milliseconds; 0 = not kept. */
  readonly writtenAt: number;
  readonly data: Uint8Array;
};

export const FRAME_BYTES_MAX = 64 * 1024;
/** A file in memory is written to the disk when it exceeds this size. */
const MEMORY_BYTES_MAX = 1024;
const CHECK_AT = 16;
const HEADER_BYTES = CHECK_AT + 4;

/** Shared by all files, whose writes are synchronous. */
const [frameHeader, markHeader] = [Buffer.alloc(HEADER_BYTES), Buffer.alloc(HEADER_BYTES)];

/**
 * An append-only file of frames that can be emptied and reused. `fill` is a generation number
 * across all files of a stream: a file with a higher `fill` was written later.
 */
export class FrameFile {
  fill: number;
  /** Bytes in the file, headers included. */
  size = 0;
  /** Bytes of output in it. */
  dataBytes = 0;
  /** Offset after its last byte in the attempt's combined output. */
  end = 0;
  readonly #path: string;
  /** The time in the file's last mark. */
  #markedAt = 0;
  #fd: number | null = null;
  /** All of a small file that no longer changes, or that is only in memory. */
  #content: Uint8Array | null = null;
  #isInMemory = false;

  constructor(path: string, fill: number) {
    this.#path = path;
    this.fill = fill;
  }

  /** Null if the file is on disk. */
  get inMemory(): Uint8Array | null {
    return this.#isInMemory ? this.#content : null;
  }

  /** The file has this content, and stays off the disk until `writeOut` or until it has grown. */
  keepInMemory(content: Uint8Array = NO_DATA): void {
    [this.#content, this.size, this.#isInMemory] = [content, content.length, true];
  }

  /** Throws on a disk error. The content then stays in memory. */
  writeOut(): void {
    const content = this.inMemory;
    if (content === null) return;
    if (content.length > 0) this.#write([content], content.length, 0);
    [this.#content, this.#isInMemory] = [null, false];
  }

  /** Returns false if the write failed. The file is then unchanged. */
  append(frame: Frame): boolean {
    assert(frame.data.length <= FRAME_BYTES_MAX, "a frame fits its length field");
    encodeHeader(frame, frameHeader);
    const parts = [...this.#markOf(frame), frameHeader, frame.data];
    const length = parts.reduce((sum, part) => sum + part.length, 0);
    try {
      if (this.size + length > MEMORY_BYTES_MAX) this.writeOut();
      if (this.inMemory !== null) this.#content = Buffer.concat([this.inMemory, ...parts]);
      // What a short write left behind lies beyond `size`, so the next frame overwrites it.
      else this.#write(parts, length, this.size);
    } catch {
      // A full or failing disk costs output, never the task.
      return false;
    }
    this.size += length;
    this.#markedAt = frame.writtenAt;
    this.dataBytes += frame.data.length;
    this.end = frame.offset + frame.data.length;
    return true;
  }

  /** A short write has no error. Writing the rest reveals it. */
  #write(parts: readonly Uint8Array[], length: number, position: number): void {
    withReserve(this.#path, () => {
      const fd = this.#create();
      for (let at = writevSync(fd, parts, position); at < length;)
        at += writevSync(fd, [Buffer.concat(parts).subarray(at)], position + at);
    });
  }

  /** Discards the content and sets the generation to `fill`. */
  refill(fill: number): void {
    this.fill = fill;
    this.size = 0;
    this.dataBytes = 0;
    this.#markedAt = 0;
    // The old bytes lie beyond `size` and are overwritten.
    succeeds(() => ftruncateSync(this.#open(), 0));
  }

  /**
   * Reads the frame at a file position, and the position of the next one. Returns null at the end
   * and at corrupt data, after which frame boundaries are unknown. `writtenAt` is the time of the
   * previous frame, which applies until the next mark.
   */
  frameAt(position: number, writtenAt = 0): Found | null {
    const found = this.#chunkAt(position, writtenAt);
    if (found === null || found.frame.data.length > 0) return found;
    return this.frameAt(found.next, found.frame.streamOffset);
  }

  #chunkAt(position: number, writtenAt: number): Found | null {
    if (position + HEADER_BYTES > this.size) return null;
    const header = this.#read(position, HEADER_BYTES);
    if (header === null) return null;
    const { length, check, ...fields } = decodeHeader(header);
    const data = this.#read(position + HEADER_BYTES, length);
    if (data === null || check !== checkOf(header, data)) return null;
    const frame = { ...fields, data, writtenAt };
    return { frame, next: position + HEADER_BYTES + length };
  }

  /** Opens a file of a previous process for reading. */
  find(): void {
    this.size = orNull(() => fstatSync(this.#open()).size) ?? 0;
  }

  /** Reads a small file with one call instead of two for each frame. It must be complete. */
  preload(): void {
    if (this.size > 0) this.#content = this.#read(0, this.size);
  }

  /**
   * Reopens the file for writing and truncates a torn last frame. Returns the last complete frame.
   */
  recover(): Frame | null {
    let last: Frame | null = null;
    let position = 0;
    for (let at = this.frameAt(0); at !== null; at = this.frameAt(position, this.#markedAt)) {
      last = at.frame;
      this.#markedAt = last.writtenAt;
      this.dataBytes += last.data.length;
      this.end = last.offset + last.data.length;
      position = at.next;
    }
    this.size = position;
    return last;
  }

  /** Discards the content and frees its disk space. */
  remove(): void {
    this.close();
    this.size = 0;
    rmSync(this.#path, { force: true });
  }

  close(): void {
    if (this.#fd !== null) closeSync(this.#fd);
    this.#fd = null;
  }

  /** A mark is written only if the time differs from that of the previous frame. */
  #markOf(frame: Frame): readonly Uint8Array[] {
    if (frame.writtenAt === this.#markedAt) return [];
    const fields = { streamOffset: frame.writtenAt, followsLoss: false };
    encodeHeader({ ...frame, ...fields, data: NO_DATA }, markHeader);
    return [markHeader];
  }

  #open(): number {
    this.#fd ??= openSync(this.#path, constants.O_RDWR);
    return this.#fd;
  }

  /** The file and its directory exist only once there is output. */
  #create(): number {
    if (this.#fd !== null) return this.#fd;
    mkdirSync(dirname(this.#path), { recursive: true, mode: 0o700 });
    this.#fd = openSync(this.#path, constants.O_RDWR | constants.O_CREAT, 0o600);
    return this.#fd;
  }

  #read(position: number, length: number): Uint8Array | null {
    if (length > FRAME_BYTES_MAX) return null;
    if (this.#content !== null && position + length <= this.#content.length)
      return this.#content.subarray(position, position + length);
    const bytes = Buffer.allocUnsafe(length);
    try {
      return readSync(this.#open(), bytes, 0, length, position) === length ? bytes : null;
    } catch {
      // Rethrowing would crash the task host and every task.
      return null;
    }
  }
}

type Found = { readonly frame: Frame; readonly next: number };

/**
 * A frame without data is a mark. Its stream offset field holds the time at which the following
 * frames were written. Versions without marks skip it.
 */
const NO_DATA = new Uint8Array(0);

/** A flag in the first byte, next to the stream. */
const FOLLOWS_LOSS = 0x10;

/** stream: 1 byte, length: 3, offset: 6, stream offset: 6, CRC-32C of all else: 4; little-endian. */
function encodeHeader(frame: Frame, header: Buffer): void {
  const { stream, data, offset, streamOffset, followsLoss } = frame;
  header.writeUInt8((stream === "stdout" ? 1 : 2) | (followsLoss ? FOLLOWS_LOSS : 0), 0);
  header.writeUIntLE(data.length, 1, 3);
  header.writeUIntLE(offset, 4, 6);
  header.writeUIntLE(streamOffset, 10, 6);
  header.writeUInt32LE(checkOf(header, data), CHECK_AT);
}

const checkOf = (header: Uint8Array, data: Uint8Array): number =>
  crc32c(crc32c(0, header.subarray(0, CHECK_AT)), data);

function decodeHeader(bytes: Uint8Array) {
  const header = asBuffer(bytes);
  const first = header.readUInt8(0);
  const stream: OutputStream = (first & ~FOLLOWS_LOSS) === 1 ? "stdout" : "stderr";
  return {
    stream,
    followsLoss: (first & FOLLOWS_LOSS) !== 0,
    length: header.readUIntLE(1, 3),
    offset: header.readUIntLE(4, 6),
    streamOffset: header.readUIntLE(10, 6),
    check: header.readUInt32LE(CHECK_AT),
  };
}
