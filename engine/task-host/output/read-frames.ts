import { joinBytes } from "../../lib/bytes/as-buffer.ts";
import type { OutputChunk, SkipCause, WrittenAt } from "../../platform/output-reader.ts";
import type { Frame } from "./frame-file.ts";
import { frameEnd, type StreamFiles } from "./stream-files.ts";

/** Larger chunks have less overhead, but block other work for longer. */
const CHUNK_BYTES_MAX = 256 * 1024;

/** Reads both streams of a task, merged in the order in which they were written. */
export class FrameReader {
  readonly #cursors: readonly StreamCursor[];
  readonly #usualCause: SkipCause;
  #position: number;

  constructor(streams: readonly StreamFiles[], from: number, usualCause: SkipCause) {
    this.#usualCause = usualCause;
    this.#cursors = streams.map((stream) => new StreamCursor(stream));
    this.#position = from;
  }

  /** The offset up to which all stored output has been returned. */
  get position(): number {
    return this.#position;
  }

  /** Why bytes are missing here. */
  causeOfGap(isLoss: boolean): SkipCause {
    if (this.#cursors.some(({ isDamaged }) => isDamaged)) return "damaged";
    return isLoss && this.#usualCause === "limit" ? "disk-full" : this.#usualCause;
  }

  /** The next chunk; null when there is nothing more now. */
  next(): OutputChunk | null {
    const from = this.#position;
    const cursor = earliest(this.#cursors, from);
    const frame = cursor?.peek(from) ?? null;
    if (cursor === null || frame === null) return null;
    const offset = Math.max(from, frame.offset);
    const chunk: Chunk = {
      parts: [frame.data.subarray(offset - frame.offset)],
      written: frame.writtenAt === 0 ? [] : [{ offset, at: frame.writtenAt }],
    };
    cursor.skip();
    this.#position = gather(cursor, chunk, frameEnd(frame));
    const skippedBytes = offset - from;
    const cause = this.causeOfGap(frame.followsLoss);
    const skippedCause = skippedBytes === 0 ? "" : cause;
    const head = { offset, stream: frame.stream, skippedBytes, skippedCause } as const;
    return { ...head, data: joinBytes(chunk.parts), complete: false, written: chunk.written };
  }
}

type Chunk = { readonly parts: Uint8Array[]; readonly written: WrittenAt[] };

/** Merges many small writes of one stream into one chunk. Returns the offset after them. */
function gather(cursor: StreamCursor, { parts, written }: Chunk, from: number): number {
  let position = from;
  let bytes = parts[0]?.length ?? 0;
  for (;;) {
    const frame = cursor.peek(position);
    if (frame === null || frame.offset !== position) return position;
    if (bytes + frame.data.length > CHUNK_BYTES_MAX) return position;
    parts.push(frame.data);
    const { offset, writtenAt: at } = frame;
    if (at !== (written.at(-1)?.at ?? 0)) written.push({ offset, at });
    bytes += frame.data.length;
    position = frameEnd(frame);
    cursor.skip();
  }
}

function earliest(cursors: readonly StreamCursor[], from: number): StreamCursor | null {
  let best: StreamCursor | null = null;
  let bestOffset = Number.POSITIVE_INFINITY;
  for (const cursor of cursors) {
    const frame = cursor.peek(from);
    if (frame === null || frame.offset >= bestOffset) continue;
    best = cursor;
    bestOffset = frame.offset;
  }
  return best;
}

/**
 * A reader's position in the files of one stream. If a tail file is reused during the read, the
 * cursor continues with the oldest remaining one.
 */
class StreamCursor {
  /** Whether a file contained corrupt data. */
  isDamaged = false;
  readonly #stream: StreamFiles;
  #fill = 0;
  #position = 0;
  #writtenAt = 0;
  #peeked: { readonly frame: Frame; readonly next: number } | null = null;

  constructor(stream: StreamFiles) {
    this.#stream = stream;
  }

  /** Returns the next frame that ends after `from`, without advancing. */
  peek(from: number): Frame | null {
    for (;;) {
      this.#peeked ??= this.#find();
      if (this.#peeked === null) return null;
      if (frameEnd(this.#peeked.frame) > from) return this.#peeked.frame;
      this.skip();
    }
  }

  skip(): void {
    if (this.#peeked !== null) {
      this.#position = this.#peeked.next;
      this.#writtenAt = this.#peeked.frame.writtenAt;
    }
    this.#peeked = null;
  }

  #find(): { readonly frame: Frame; readonly next: number } | null {
    const files = this.#stream.files();
    const file = files.find(({ fill }) => fill === this.#fill);
    const found = file?.frameAt(this.#position, this.#writtenAt) ?? null;
    if (found !== null) return found;
    if (file !== undefined && this.#position < file.size) this.isDamaged = true;
    const later = files.find(({ fill, size }) => fill > this.#fill && size > 0);
    if (later === undefined) return null;
    this.#fill = later.fill;
    this.#position = 0;
    // A file whose first frame is corrupt is skipped like the rest of any other.
    return this.#find();
  }
}
