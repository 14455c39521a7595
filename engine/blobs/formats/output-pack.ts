import type { OutputChunk } from "../../platform/output-reader.ts";
import { isCount, type PackReader, uint32, writePack } from "./pack.ts";

/** The output of one attempt: its chunks in order, each as two lengths, a JSON head and its data. */

const LENGTHS_BYTES = 8;
/** Far more than a task host writes. A chunk is read into memory. */
const CHUNK_BYTES_MAX = 16 * 1024 * 1024;
/** The distance between two entries of the index. */
const MARK_BYTES = 256 * 1024;
/** What an excerpt keeps at the head and at the tail of each stream. */
const EXCERPT_BYTES = 64 * 1024;

type Index = {
  /** Makes the pack, and so its hash, differ from that of any other attempt. */
  readonly owner: string;
  readonly totalBytes: number;
  /** Pairs of an offset in the output, and the position of the chunk that follows it. */
  readonly marks: readonly (readonly [number, number])[];
};

export type OutputRange = { readonly offset: number; readonly tailBytes: number };

/** Throws unless the last chunk is `complete`. */
export function packOutput(
  owner: string,
  chunks: AsyncIterable<OutputChunk>,
): AsyncGenerator<Uint8Array> {
  const marks: [number, number][] = [];
  let [position, totalBytes] = [0, 0];
  async function* content(): AsyncGenerator<Uint8Array> {
    for await (const { data, ...head } of chunks) {
      if (position - (marks.at(-1)?.[1] ?? 0) >= MARK_BYTES) marks.push([totalBytes, position]);
      const json = Buffer.from(JSON.stringify(head));
      yield Buffer.concat([uint32(json.length), uint32(data.length), json, data]);
      position += LENGTHS_BYTES + json.length + data.length;
      totalBytes = head.offset + data.length;
      if (head.complete) return;
    }
    throw new Error("the output is incomplete");
  }
  return writePack(content(), (): Index => ({ owner, totalBytes, marks }));
}

/** The same chunks that the task host returns. */
export async function* unpackOutput(
  pack: PackReader,
  { offset, tailBytes }: OutputRange,
): AsyncGenerator<OutputChunk> {
  const { index, contentBytes } = await pack.index<Index>();
  const from = Math.max(offset, tailBytes > 0 ? index.totalBytes - tailBytes : 0);
  let position = index.marks.findLast(([end]) => end <= from)?.[1] ?? 0;
  if (!isCount(position)) throw new Error("its index is invalid");
  while (position < contentBytes) {
    const lengths = await pack.read(position, LENGTHS_BYTES);
    const [headBytes, dataBytes] = [lengths.readUInt32LE(0), lengths.readUInt32LE(4)];
    if (headBytes + dataBytes > CHUNK_BYTES_MAX) throw new Error("it has an invalid chunk");
    const bytes = await pack.read(position + LENGTHS_BYTES, headBytes + dataBytes);
    position += LENGTHS_BYTES + bytes.length;
    const head = JSON.parse(bytes.toString("utf8", 0, headBytes));
    const chunk: OutputChunk = { ...head, data: bytes.subarray(headBytes) };
    if (!isCount(chunk.offset)) throw new Error("it has an invalid chunk");
    if (chunk.complete || chunk.offset + dataBytes > from) yield chunkFrom(chunk, from);
  }
}

/** The reader already has everything before `from`, even if that is inside a gap. */
export function chunkFrom(chunk: OutputChunk, from: number): OutputChunk {
  const known = Math.min(Math.max(0, from - chunk.offset), chunk.data.length);
  const offset = chunk.offset + known;
  const skippedBytes = Math.min(chunk.skippedBytes, Math.max(0, chunk.offset - from));
  const skippedCause = skippedBytes === 0 ? "" : chunk.skippedCause;
  return { ...chunk, offset, skippedBytes, skippedCause, data: chunk.data.subarray(known) };
}

/** The head and tail of each stream, with the rest marked as a gap. */
export async function* excerptOf(pack: PackReader): AsyncGenerator<OutputChunk> {
  const whole = { offset: 0, tailBytes: 0 };
  const totals = { stdout: 0, stderr: 0, none: 0 };
  for await (const { stream, data } of unpackOutput(pack, whole)) totals[stream] += data.length;
  const seen = { stdout: 0, stderr: 0, none: 0 };
  let end = 0;
  for await (const chunk of unpackOutput(pack, whole)) {
    const { stream, data, complete } = chunk;
    const head = Math.min(data.length, Math.max(0, EXCERPT_BYTES - seen[stream]));
    const tail = Math.max(head, totals[stream] - EXCERPT_BYTES - seen[stream]);
    seen[stream] += data.length;
    const parts = [
      { offset: chunk.offset, data: data.subarray(0, head) },
      { offset: chunk.offset + tail, data: data.subarray(tail) },
    ].filter((part) => part.data.length > 0);
    if (complete) parts.push({ offset: chunk.offset + data.length, data: new Uint8Array() });
    for (const part of parts) {
      const skippedBytes = part.offset - end;
      const gap = { skippedBytes, skippedCause: skippedBytes > 0 ? "quota" : "" } as const;
      end = part.offset + part.data.length;
      yield { ...chunk, ...part, ...gap, complete: part.data.length === 0 };
    }
  }
}
