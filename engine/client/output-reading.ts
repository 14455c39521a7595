import type { ClientReadableStream, ServiceError } from "@grpc/grpc-js";
import {
  JobsService,
  type OutputChunk,
  type ReadOutputRequest,
} from "../../proto/gen/nl/v1/jobs.ts";
import { err, ok, type Result } from "../lib/result.ts";
import type { NlError } from "../model/error-code.ts";
import { openStream } from "../transport/grpc/open-stream.ts";
import { type CallError, callError, mayPass, unreachable } from "./call-error.ts";
import { cancelWith } from "./cancel-with.ts";
import type { NodePool } from "./node-pool.ts";
import { pause } from "./pause.ts";
import { HEARD_MILLIS } from "./unary-calls.ts";

/** How long to wait for the node that holds the output, if it has sent none yet. */
const SOURCE_TIMEOUT_MILLIS = 10_000;
const RETRY_MILLIS = 300;

export type Reading = {
  readonly signal: AbortSignal;
  /**
   * How long to retry without receiving a chunk. Matches the request timeout, so that reading a
   * job's output does not fail before waiting for the job does.
   */
  readonly patienceMillis: number;
};

/** The next request, the time of the last progress, and the number of failed tries. */
type Cursor = {
  readonly next: ReadOutputRequest;
  progressAt: number;
  failures: number;
  hasBegun: boolean;
};

/**
 * Streams an attempt's output in order, without gaps or duplicates. If a connection is lost,
 * reading resumes at the same offset on another node.
 */
export async function* readOutput(
  pool: NodePool,
  request: Omit<ReadOutputRequest, "holds"> & { readonly holds?: boolean },
  { signal, patienceMillis: timeoutMillis }: Reading,
): AsyncGenerator<Result<OutputChunk, NlError>> {
  const next = { holds: false, ...request };
  const cursor: Cursor = { next, progressAt: performance.now(), failures: 0, hasBegun: false };
  while (!signal.aborted && !pool.isClosed) {
    const address = pool.current;
    const failure = yield* readOnce(pool, address, cursor, signal);
    if (failure === null || signal.aborted) return;
    const limit = retryWindowMillis(failure, cursor, timeoutMillis);
    cursor.failures += 1;
    const mayRetry = performance.now() - cursor.progressAt < limit;
    if (!mayRetry) return yield err(failure.error);
    if (neverConnected(pool, cursor)) return yield err(unreachable(pool.addresses, ""));
    pool.repeats(failure.error, cursor.progressAt);
    if (!isSourceUnreachable(failure)) pool.moveOn(address);
    await pause(RETRY_MILLIS, signal);
  }
}

/** Every address was tried and none ever connected, so retrying would not help. */
const neverConnected = (pool: NodePool, { failures }: Cursor): boolean =>
  !pool.hasConnected && failures >= pool.addresses.length;

/** How many milliseconds without progress make this failure final. */
function retryWindowMillis(
  { error, told: isFromServer }: CallError,
  { next, hasBegun }: Cursor,
  millis: number,
): number {
  if (!isSourceUnreachable({ error, told: isFromServer })) return mayPass(error) ? millis : 0;
  if (hasBegun) return millis;
  return next.follow ? SOURCE_TIMEOUT_MILLIS : 0;
}

/** The called node is healthy but cannot reach the output, so another node would fail too. */
const isSourceUnreachable = ({ error, told: isFromServer }: CallError): boolean =>
  isFromServer && error.code === "unreachable";

/**
 * Reads one stream and advances the cursor. Returns null after the last chunk, otherwise the error.
 */
async function* readOnce(
  pool: NodePool,
  address: string,
  cursor: Cursor,
  signal: AbortSignal,
): AsyncGenerator<Result<OutputChunk, NlError>, CallError | null> {
  const channel = await pool.connected(address);
  if (channel === undefined) return { error: unreachable([address], ""), told: false };
  const stream = openStream(channel, JobsService.readOutput, cursor.next);
  const letGo = cancelWith(signal, stream);
  const openedAt = performance.now();
  try {
    for await (const chunk of fresh(stream, cursor.next)) {
      cursor.hasBegun = true;
      yield ok(chunk);
      cursor.progressAt = performance.now();
    }
    return null;
  } catch (error) {
    const failure = callError(error as ServiceError, address);
    const now = performance.now();
    // A job may be silent for hours, so time spent connected does not count toward the timeout.
    if (hasNodeLeft(failure) && now - openedAt > HEARD_MILLIS) cursor.progressAt = now;
    return failure;
  } finally {
    letGo();
    stream.cancel();
  }
}

/** The stream ended because of the node, not because of the requested output. */
const hasNodeLeft = ({ error, told: isFromServer }: CallError): boolean =>
  !isFromServer || error.code === "draining";

const hasMetadata = ({ complete, skippedBytes, skippedCause, maskedBytes }: OutputChunk): boolean =>
  complete || maskedBytes !== undefined || skippedBytes > 0 || skippedCause !== "";

/** Trims the bytes that an earlier stream has already delivered. */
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
    if (data.length > 0 || hasMetadata(chunk)) yield { ...chunk, data, offset };
    if (chunk.complete) return;
  }
}
