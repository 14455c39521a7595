import type { ServiceError } from "@grpc/grpc-js";
import { err, ok, type Result } from "../lib/result.ts";
import type { NlError } from "../model/error-code.ts";
import { nlError } from "../model/error-code.ts";
import type { Rpc } from "../model/wire/rpc.ts";
import { openStream } from "../transport/grpc/open-stream.ts";
import { callError, mayPass, unreachable } from "./call-error.ts";
import { cancelWith } from "./cancel-with.ts";
import type { NodePool } from "./node-pool.ts";
import { pause } from "./pause.ts";

/** How long the request is retried before the first chunk. */
const TIMEOUT_MILLIS = 15_000;
const RETRY_MILLIS = 300;

export type StreamCall<Req, Res> = {
  readonly rpc: Rpc<Req, Res>;
  readonly request: Req;
  readonly signal: AbortSignal;
  /** Replaces the pool's choice of a node. */
  readonly address?: string | undefined;
  /** Replaces the time for which the request is retried. */
  readonly waitMillis?: number | undefined;
};

/**
 * Streams a file from the first node that responds. It does not fail over after the first chunk,
 * because another node may have a different file.
 */
export async function* oneStream<Req, Res>(
  pool: NodePool,
  call: StreamCall<Req, Res>,
): AsyncGenerator<Result<Res, NlError>> {
  const { signal, waitMillis = TIMEOUT_MILLIS } = call;
  const giveUpAt = performance.now() + waitMillis;
  const full = new Set<string>();
  // A full disk affects only one node, so try each of the others once.
  const hasSpaceElsewhere = ({ code }: NlError, address: string): boolean =>
    code === "low_disk" && !full.add(address).has(pool.after(address));
  while (!signal.aborted && !pool.isClosed) {
    const address = call.address ?? pool.current;
    const { hasBegun, failure } = yield* wellRead(readOnce(pool, address, call));
    if (failure === null || signal.aborted) return;
    const mayWorkElsewhere = mayPass(failure) || hasSpaceElsewhere(failure, address);
    if (mayWorkElsewhere) pool.moveOn(address);
    if (hasBegun || !mayWorkElsewhere || performance.now() > giveUpAt) {
      return yield err(finalError(pool, address, { hasBegun, failure }));
    }
    await pause(RETRY_MILLIS, signal);
  }
}

/** Yields the chunks and returns how the stream ended. */
async function* wellRead<T>(
  reading: AsyncGenerator<T, NlError | null>,
): AsyncGenerator<
  Result<T, NlError>,
  { readonly hasBegun: boolean; readonly failure: NlError | null }
> {
  let step = await reading.next();
  const hasBegun = !step.done;
  for (; !step.done; step = await reading.next()) yield ok(step.value);
  return { hasBegun, failure: step.value };
}

async function* readOnce<Req, Res>(
  pool: NodePool,
  address: string,
  { rpc, request, signal }: StreamCall<Req, Res>,
): AsyncGenerator<Res, NlError | null> {
  const channel = await pool.connected(address);
  if (channel === undefined) return unreachable([address], "");
  const stream = openStream(channel, rpc, request);
  const letGo = cancelWith(signal, stream);
  try {
    yield* stream as AsyncIterable<Res>;
    return null;
  } catch (error) {
    return callError(error as ServiceError, address).error;
  } finally {
    letGo();
    stream.cancel();
  }
}

function finalError(
  pool: NodePool,
  address: string,
  { hasBegun, failure }: { readonly hasBegun: boolean; readonly failure: NlError },
): NlError {
  if (!hasBegun) return pool.hasConnected ? failure : unreachable(pool.addresses, "");
  if (failure.code !== "indefinite") return failure;
  return nlError(
    "unreachable",
    `the connection to ${address} was lost in the middle of the transfer`,
    "try again",
  );
}
