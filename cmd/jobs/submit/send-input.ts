import type { Client } from "../../../engine/client/client.ts";
import { crc32c } from "../../../engine/lib/bytes/crc32c.ts";
import { cleanLine } from "../../../engine/lib/text/clean-text.ts";
import type { JobId } from "../../../engine/model/ids.ts";
import { describeSystemError } from "../../cli/fs-failure.ts";
import type { World } from "../../cli/world.ts";
import { CHUNK_BYTES_MIN, nextChunkBytes } from "../../uploads/chunk-size.ts";
import { type BufferedChunk, type BufferedInput, CHUNK_BYTES_MAX } from "./buffered-input.ts";

/** Keepalive interval: the node stops a job whose input stream is silent for 60 s. */
const SIGN_OF_LIFE_MILLIS = 5_000;

/** The maximum size of one request. */
const CHUNK_BYTES = 1024 * 1024;

export type InputSending = {
  readonly client: Pick<Client, "writeInput" | "cancelJob">;
  readonly jobId: JobId;
  readonly world: Pick<World, "err">;
  /** Aborted when the job finishes or the command stops waiting. */
  readonly signal: AbortSignal;
  /** Another submission with that id may send input too, so each chunk identifies its own. */
  readonly hasGivenId: boolean;
};

/**
 * Forwards standard input to a job as fast as the job reads it. A chunk is kept until the job's
 * node has it, so nothing is lost if an intermediate node fails.
 */
export async function sendInput(input: BufferedInput, sending: InputSending): Promise<void> {
  const { client, jobId, world } = sending;
  try {
    await sendAll(input, sending);
  } catch (error) {
    world.err(`nl: cancelling ${jobId}: failed to send its input: ${describeSystemError(error)}\n`);
    await client.cancelJob(jobId);
  }
}

/** Returns at least one chunk; an empty one serves as the keepalive. */
function cut(data: Uint8Array): readonly Uint8Array[] {
  const chunks = [data.subarray(0, CHUNK_BYTES)];
  for (let from = CHUNK_BYTES; from < data.length; from += CHUNK_BYTES) {
    chunks.push(data.subarray(from, from + CHUNK_BYTES));
  }
  return chunks;
}

async function sendAll(input: BufferedInput, sending: InputSending): Promise<void> {
  // The node hears of a chunk only when all of it has arrived, which must not look like silence.
  let chunkBytes = CHUNK_BYTES_MIN;
  while (!sending.signal.aborted) {
    const { bytes: offset, crc } = input.dropped;
    const chunk = { offset, crc, ...(await input.peek(SIGN_OF_LIFE_MILLIS, chunkBytes)) };
    const sentAt = performance.now();
    const taken = await send(chunk, sending);
    chunkBytes = nextChunkBytes(chunk.data.length, performance.now() - sentAt, CHUNK_BYTES_MAX);
    if (taken === null || sending.signal.aborted) return;
    if (taken < offset) throw new Error(`the input before byte ${offset} was lost`);
    // The job is further ahead if an earlier submission with the same id has sent input.
    const bytes = Math.min(taken - offset, chunk.data.length);
    input.drop(bytes);
    if (chunk.end && bytes === chunk.data.length) return;
  }
}

/** Returns the offset of the next chunk, or null if the job accepts no more input. */
async function send(
  { offset, crc, data, end }: BufferedChunk & { readonly offset: number; readonly crc: number },
  { client, jobId, world, signal, hasGivenId }: InputSending,
): Promise<number | null> {
  let prefixCrc = hasGivenId ? crc : undefined;
  const answers = await Promise.all(
    cut(data).map((chunk, i, { length }) => {
      const at = offset + i * CHUNK_BYTES;
      const isLast = end && i === length - 1;
      const request = { jobId, offset: at, data: chunk, end: isLast, prefixCrc };
      if (prefixCrc !== undefined) prefixCrc = crc32c(prefixCrc, chunk);
      return write(client, request, signal);
    }),
  );
  let taken = 0;
  for (const [i, answer] of answers.entries()) {
    if (!answer.ok) {
      if (!signal.aborted) world.err(`nl: input: ${cleanLine(answer.error.message)}\n`);
      return null;
    }
    if (answer.value.closed) return null;
    // Until the job runs, each response only echoes its chunk's offset; that does not acknowledge
    // earlier chunks.
    const isTaken = answer.value.offset > offset + i * CHUNK_BYTES;
    if (i === 0 || isTaken) taken = Math.max(taken, answer.value.offset);
  }
  return taken;
}

/** Retries until the job starts: before that it accepts nothing, not even end of input. */
async function write(
  client: InputSending["client"],
  chunk: Parameters<Client["writeInput"]>[0],
  signal: AbortSignal,
): ReturnType<Client["writeInput"]> {
  for (;;) {
    const answer = await client.writeInput(chunk, signal);
    if (!answer.ok || answer.value.waits !== true || signal.aborted) return answer;
  }
}
