import { crc32c } from "../../lib/bytes/crc32c.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import type { ByteWriter, Chunk } from "../store/snapshot-bytes.ts";

/**
 * The container format of all snapshots, including the bootstrap snapshot:
 *
 *     "nl-state" format:u32   then frames   length:u32 kind:u8 payload crc32c:u32
 *
 * Little-endian. `length` is the payload's length; the checksum covers everything before it. `kind`
 * identifies the section: see `SECTIONS`.
 */
const MAGIC = "nl-state";
const FORMAT = 1;
const PREFIX_BYTES = MAGIC.length + 4;

const HEAD_BYTES = 5;
const CRC_BYTES = 4;
/**
 * A frame ends with the record that reaches this size; no record is larger than a log entry. Larger
 * frames would block the event loop while their checksum is computed, and smaller ones would need
 * more file operations.
 */
export const FRAME_BYTES = 64 * 1024;
const PAYLOAD_BYTES_MAX = 4 * 1024 * 1024;

/** The sections in the order in which they are written. A section can span several frames. */
export const SECTIONS = { head: 1, nodes: 2, members: 4, jobs: 3, expired: 5, end: 255 } as const;

export type SectionKind = (typeof SECTIONS)[keyof typeof SECTIONS];

export type Frame = { readonly kind: number; readonly payload: Uint8Array };

/** The bytes before the first frame. */
export function takePrefix(writer: ByteWriter): Chunk {
  for (const letter of MAGIC) writer.byte(letter.charCodeAt(0));
  writer.fixed32(FORMAT);
  return writer.take();
}

/** Opens a frame: its payload is what is written until `closeFrame`. */
export function openFrame(writer: ByteWriter, kind: SectionKind): void {
  writer.fixed32(0);
  writer.byte(kind);
}

/** The whole frame; the writer is empty afterwards. */
export function closeFrame(writer: ByteWriter): Chunk {
  writer.patchFixed32(0, writer.length - HEAD_BYTES);
  writer.fixed32(crc32c(0, writer.written()));
  return writer.take();
}

/** Splits a snapshot stream into frames and verifies their checksums. Errors are messages. */
export class FrameCutter {
  /** A reused buffer. The unconsumed bytes are those from `#at` to `#end`. */
  #bytes = new Uint8Array(0);
  #at = 0;
  #end = 0;
  #hasPrefix = false;

  /** The number of bytes fed but not yet consumed by a frame. */
  get restBytes(): number {
    return this.#end - this.#at;
  }

  feed(bytes: Uint8Array): void {
    const rest = this.#bytes.subarray(this.#at, this.#end);
    const needed = rest.length + bytes.length;
    if (needed > this.#bytes.length) this.#bytes = new Uint8Array(needed);
    this.#bytes.set(rest);
    this.#bytes.set(bytes, rest.length);
    this.#at = 0;
    this.#end = needed;
  }

  /** Null if more bytes are needed. The payload is valid until the next `feed`. */
  next(): Result<Frame | null, string> {
    if (!this.#hasPrefix) {
      const rejection = this.#takePrefix();
      if (rejection !== null) return err(rejection);
      if (!this.#hasPrefix) return ok(null);
    }
    if (this.restBytes < HEAD_BYTES) return ok(null);
    const length = this.#fixed32(this.#at);
    if (length > PAYLOAD_BYTES_MAX) return err(damaged(`a frame of ${length} bytes`));
    const end = this.#at + HEAD_BYTES + length;
    if (end + CRC_BYTES > this.#end) return ok(null);
    if (crc32c(0, this.#bytes.subarray(this.#at, end)) !== this.#fixed32(end)) {
      return err(damaged("a frame with a checksum mismatch"));
    }
    const kind = this.#bytes[this.#at + HEAD_BYTES - 1] ?? 0;
    const payload = this.#bytes.subarray(this.#at + HEAD_BYTES, end);
    this.#at = end + CRC_BYTES;
    return ok({ kind, payload });
  }

  #takePrefix(): string | null {
    if (this.restBytes < PREFIX_BYTES) return null;
    const magic = String.fromCharCode(...this.#bytes.subarray(0, MAGIC.length));
    if (magic !== MAGIC) return "this is not a snapshot of an nl cluster";
    const format = this.#fixed32(MAGIC.length);
    if (format !== FORMAT) {
      return `the snapshot has format ${format}, but this version reads ${FORMAT}: upgrade this node`;
    }
    this.#at = PREFIX_BYTES;
    this.#hasPrefix = true;
    return null;
  }

  #fixed32(at: number): number {
    const bytes = this.#bytes;
    const high = ((bytes[at + 3] ?? 0) << 24) | ((bytes[at + 2] ?? 0) << 16);
    return (high | ((bytes[at + 1] ?? 0) << 8) | (bytes[at] ?? 0)) >>> 0;
  }
}

export const damaged = (what: string): string => `the snapshot is damaged: it has ${what}`;
