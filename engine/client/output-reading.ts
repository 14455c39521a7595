import { type ClientReadableStream, Metadata, type ServiceError } from "@grpc/grpc-js";
import {
  JobsService,
  type OutputChunk,
  type ReadOutputRequest,
} from "../../proto/gen/nl/v1/jobs.ts";
import { err, ok, type Result } from "../lib/result.ts";
import type { NlError } from "../model/error-code.ts";
import { type CallError, callError, mayPass, unreachable } from "./call-error.ts";
import { cancelWith } from "./cancel-with.ts";
import type { NodePool } from "./node-pool.ts";
import { pause } from "./pause.ts";
import { HEARD_MILLIS } from "./unary-calls.ts";

/** The node that holds the output is away: it may be restarting. */
const SOURCE_TIMEOUT_MILLIS = 10_000;
const RETRY_MILLIS = 300;

export type Reading = {
  readonly signal: AbortSignal;
  /**
   * Without a chunk for so long, through all nodes: given up. As long as other calls are repeated,
   * so that who waits for a job does not lose its output before the job.
   */
  readonly patienceMillis: number;
};

/** What to ask for next, when the reading last came further, and how many nodes failed it. */
type Cursor = { readonly next: ReadOutputRequest; progressAt: number; failures: number };

/**
 * The bytes of an attempt in order, without gaps or repeats, through whichever node answers. When
 * a connection breaks the reading goes on at the same offset through another one.
 */
export async function* readOutput(
  pool: NodePool,
  request: Omit<ReadOutputRequest, "holds"> & { readonly holds?: boolean },
  { signal, patienceMillis }: Reading,
): AsyncGenerator<Result<OutputChunk, NlError>> {
  const next = { holds: false, ...request };
  const cursor: Cursor = { next, progressAt: performance.now(), failures: 0 };
  while (!signal.aborted && !pool.isClosed) {
    const address = pool.current;
    const failure = yield* readOnce(pool, address, cursor, signal);
    if (failure === null || signal.aborted) return;
    const limit = patienceWith(failure, request.follow, patienceMillis);
    cursor.failures += 1;
    const goesOn = performance.now() - cursor.progressAt < limit;
    if (!goesOn) return yield err(failure.error);
    if (neverConnected(pool, cursor)) return yield err(unreachable(pool.addresses, ""));
    pool.repeats(failure.error, cursor.progressAt);
    if (!isSourceAway(failure)) pool.moveOn(address);
    await pause(RETRY_MILLIS, signal);
  }
}

/** Each address was tried and nobody was ever there: waiting would not help. */
const neverConnected = (pool: NodePool, { failures }: Cursor): boolean =>
  !pool.hasConnected && failures >= pool.addresses.length;

/** Milliseconds without progress after which this failure is the last one. */
function patienceWith({ error, told }: CallError, follows: boolean, millis: number): number {
  if (!isSourceAway({ error, told })) return mayPass(error) ? millis : 0;
  return follows ? SOURCE_TIMEOUT_MILLIS : 0;
}

/** The node that was asked is well, and another one would have to say the same. */
const isSourceAway = ({ error, told }: CallError): boolean => told && error.code === "unreachable";

/** One stream. Moves the cursor; returns null after the last chunk, else why the stream ended. */
async function* readOnce(
  pool: NodePool,
  address: string,
  cursor: Cursor,
  signal: AbortSignal,
): AsyncGenerator<Result<OutputChunk, NlError>, CallError | null> {
  const channel = await pool.connected(address);
  if (channel === undefined) return { error: unreachable([address], ""), told: false };
  const { path, requestSerialize, responseDeserialize } = JobsService.readOutput;
  const stream = channel.makeServerStreamRequest(
    path,
    requestSerialize,
    responseDeserialize,
    cursor.next,
    new Metadata(),
  );
  const letGo = cancelWith(signal, stream);
  const openedAt = performance.now();
  try {
    for await (const chunk of fresh(stream, cursor.next)) {
      cursor.progressAt = performance.now();
      yield ok(chunk);
    }
    return null;
  } catch (error) {
    const failure = callError(error as ServiceError, address);
    const now = performance.now();
    // A job may be silent for hours: until its node left, that was no waiting in vain.
    if (hasNodeLeft(failure) && now - openedAt > HEARD_MILLIS) cursor.progressAt = now;
    return failure;
  } finally {
    letGo();
    stream.cancel();
  }
}

/** It was the node that ended the stream, not an answer about the output. */
const hasNodeLeft = ({ error, told }: CallError): boolean => !told || error.code === "draining";

const saysMore = ({ complete, skippedBytes, skippedCause }: OutputChunk): boolean =>
  complete || skippedBytes > 0 || skippedCause !== "";

/** Chunks from the cursor on; what an earlier stream delivered already is cut off. */
async function* fresh(
  stream: ClientReadableStream<OutputChunk>,
  cursor: ReadOutputRequest,
): AsyncGenerator<OutputChunk> {
  for await (const chunk of stream as AsyncIterable<OutputChunk>) {
    const isSame = cursor.attempt === chunk.attempt;
    const known = isSame ? Math.max(0, cursor.offset - chunk.offset) : 0;
    const data = chunk.data.subarray(Math.min(known, chunk.data.length));
    const offset = chunk.offset + chunk.data.length - data.length;
    if (chunk.attempt !== 0) cursor.attempt = chunk.attempt;
    cursor.offset = Math.max(isSame ? cursor.offset : 0, offset + data.length);
    cursor.tailBytes = 0;
    if (data.length > 0 || saysMore(chunk)) yield { ...chunk, data, offset };
    if (chunk.complete) return;
  }
}
