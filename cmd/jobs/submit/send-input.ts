import type { Client } from "../../../engine/client/client.ts";
import { cleanLine } from "../../../engine/lib/clean-text.ts";
import type { JobId } from "../../../engine/model/ids.ts";
import { describeSystemError } from "../../cli/fs-failure.ts";
import type { World } from "../../cli/world.ts";
import { type BufferedChunk, BufferedInput } from "./buffered-input.ts";

/** The node ends a job whose input is silent for 30 s: this one lives, and only has nothing to say. */
const SIGN_OF_LIFE_MILLIS = 5_000;

/** What one call carries. */
const CHUNK_BYTES = 1024 * 1024;

export type InputSending = {
  readonly client: Pick<Client, "writeInput" | "cancelJob">;
  readonly jobId: JobId;
  readonly world: Pick<World, "input" | "err">;
  /** The job is over, or nobody waits for it any more. */
  readonly signal: AbortSignal;
};

/**
 * Passes this process's standard input on to a job, as fast as the job reads it. A chunk is kept until
 * the node that runs the job has it, so nothing is lost with a node on the way.
 */
export async function sendInput({ client, jobId, world, signal }: InputSending): Promise<void> {
  const input = new BufferedInput(world.input());
  try {
    await sendAll(input, { client, jobId, world, signal });
  } catch (error) {
    world.err(`nl: ${jobId} is cancelled: its input broke off: ${describeSystemError(error)}\n`);
    await client.cancelJob(jobId);
  }
}

/** At least one, so that silence is no death. */
function cut(data: Uint8Array): readonly Uint8Array[] {
  const chunks = [data.subarray(0, CHUNK_BYTES)];
  for (let from = CHUNK_BYTES; from < data.length; from += CHUNK_BYTES) {
    chunks.push(data.subarray(from, from + CHUNK_BYTES));
  }
  return chunks;
}

async function sendAll(input: BufferedInput, sending: InputSending): Promise<void> {
  let offset = 0;
  while (!sending.signal.aborted) {
    const chunk = { offset, ...(await input.peek(SIGN_OF_LIFE_MILLIS)) };
    const taken = await send(chunk, sending);
    if (taken === null) return;
    if (taken < offset) throw new Error(`what was sent before byte ${offset} is lost`);
    input.drop(taken - offset);
    if (chunk.end && taken === offset + chunk.data.length) return;
    offset = taken;
  }
}

/** Where the next chunk begins; null when the job wants none. */
async function send(
  { offset, data, end }: BufferedChunk & { readonly offset: number },
  { client, jobId, world, signal }: InputSending,
): Promise<number | null> {
  const answers = await Promise.all(
    cut(data).map((chunk, i, { length }) => {
      const at = offset + i * CHUNK_BYTES;
      const isLast = end && i === length - 1;
      return write(client, { jobId, offset: at, data: chunk, end: isLast }, signal);
    }),
  );
  let taken = 0;
  for (const [i, answer] of answers.entries()) {
    if (!answer.ok) {
      if (!signal.aborted) world.err(`nl: input: ${cleanLine(answer.error.message)}\n`);
      return null;
    }
    if (answer.value.closed) return null;
    // Until the job runs each chunk is wanted again from its own beginning: those before it were not taken.
    const isTaken = answer.value.offset > offset + i * CHUNK_BYTES;
    if (i === 0 || isTaken) taken = Math.max(taken, answer.value.offset);
  }
  return taken;
}

/** A job that has yet to start takes nothing, not even an end. */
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
