import type { ServerDuplexStream, ServerWritableStream } from "@grpc/grpc-js";
import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { WatchRequest } from "../../../proto/gen/nl/v1/watch.ts";
import { firstOf, whenAborted, whenEmitted } from "../../lib/first-of.ts";
import { ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import type { ServedRpc } from "../../model/wire/rpc.ts";
import { readStreamRequest } from "../jobs/submit/submission.ts";
import type { SubmitPipe } from "../jobs/submit/submit-stream.ts";
import { DEFAULT_REQUEST_BYTES } from "../operations/declare.ts";
import type { Reader } from "../pipeline/caller.ts";
import type { WatchSession } from "../watch/watch-hub.ts";
import { callerOf } from "./grpc-caller.ts";
import type { GrpcApiOptions } from "./register-api.ts";
import { internalError, toGrpcStatus } from "./status.ts";

/** A request that opens a stream contains only a few ids and numbers. */
const OPENING_BYTES_MAX = 4 * 1024;

type Outgoing = ServerWritableStream<Buffer, Uint8Array>;
type Both = ServerDuplexStream<Buffer, Uint8Array>;

/** Serves an RPC that answers one request with a stream, at the pace of its reader. */
export const handleStream =
  <Req, Res>(
    options: GrpcApiOptions,
    rpc: ServedRpc<Req, Res>,
    items: (caller: Reader, request: Req) => AsyncIterable<Result<Res, NlError>>,
  ) =>
  (call: Outgoing): void => {
    const opened = open(options, call, rpc.requestDeserialize);
    if (!opened.ok) {
      fail(call, opened.error);
      return;
    }
    const { caller, request } = opened.value;
    const cut = new AbortController();
    const responses = items({ ...caller, cutOff: (why) => cut.abort(why) }, request);
    send(call, responses, { serialize: rpc.responseSerialize, cut: cut.signal }).catch((bug) =>
      failOnBug(options, call, bug),
    );
  };

async function send<Res>(
  call: Outgoing,
  items: AsyncIterable<Result<Res, NlError>>,
  { serialize, cut }: { readonly serialize: (item: Res) => Uint8Array; readonly cut: AbortSignal },
): Promise<void> {
  for await (const item of items) {
    if (call.cancelled) return;
    if (!item.ok) return fail(call, item.error);
    const hasCapacity = call.write(serialize(item.value));
    if (hasCapacity || call.cancelled) continue;
    await firstOf(whenEmitted(call, "drain"), whenEmitted(call, "cancelled"), whenAborted(cut));
    if (cut.aborted) return fail(call, cut.reason as NlError);
  }
  call.end();
}

export const handleWatch =
  (options: GrpcApiOptions) =>
  (call: Outgoing): void => {
    const opened = open(options, call, WatchRequest.decode);
    if (!opened.ok) {
      fail(call, opened.error);
      return;
    }
    const { caller, request } = opened.value;
    let session: WatchSession | null = null;
    call.on("drain", () => session?.drained());
    call.on("cancelled", () => session?.close());
    const sink = {
      send: (frame: { readonly bytes: Buffer }) => call.write(frame.bytes),
      end: (error: NlError) => fail(call, error),
    };
    options.api.watch(caller, request, sink).then(
      (begun) => {
        if (!begun.ok) return fail(call, begun.error);
        session = begun.value;
        if (call.cancelled) session.close();
        // The reader may have drained before the session was assigned.
        else if (!call.writableNeedDrain) session.drained();
      },
      (bug) => failOnBug(options, call, bug),
    );
  };

export const handleSubmitStream =
  (options: GrpcApiOptions) =>
  (call: Both): void => {
    call.on("error", ignoreReset);
    const caller = callerOf(call, options);
    const begun = caller.ok
      ? options.api.submitStream(caller.value, {
          pause: () => call.pause(),
          resume: () => call.resume(),
          send: (response) => call.write(JobsService.submitStream.responseSerialize(response)),
          end: () => call.end(),
        })
      : caller;
    if (begun.ok) connect(options, call, begun.value);
    else fail(call, begun.error);
  };

function connect(options: GrpcApiOptions, call: Both, pipe: SubmitPipe): void {
  call.on("data", (bytes: Buffer) => {
    const request = decode(readStreamRequest, bytes, DEFAULT_REQUEST_BYTES);
    if (request.ok) {
      try {
        pipe.receive(request.value);
      } catch (bug) {
        failOnBug(options, call, bug);
      }
    } else {
      pipe.stop();
      fail(call, request.error);
    }
  });
  call.on("end", () => pipe.end());
  call.on("drain", () => pipe.drained());
  call.on("cancelled", () => pipe.stop());
}

/** The caller and the decoded request of a new stream. */
function open<T>(
  options: GrpcApiOptions,
  call: Outgoing,
  read: (bytes: Buffer) => T,
): Result<{ readonly caller: Reader; readonly request: T }, NlError> {
  call.on("error", ignoreReset);
  const caller = callerOf(call, options);
  if (!caller.ok) return caller;
  const request = decode(read, call.request, OPENING_BYTES_MAX);
  if (!request.ok) return request;
  const disconnected = new AbortController();
  call.on("cancelled", () => disconnected.abort());
  return ok({ caller: { ...caller.value, signal: disconnected.signal }, request: request.value });
}

export function decode<T>(
  read: (bytes: Buffer) => T,
  bytes: Buffer,
  limitBytes: number,
): Result<T, NlError> {
  if (bytes.length > limitBytes) {
    return failWith("too_large", `the request exceeds the limit of ${limitBytes} bytes`);
  }
  try {
    return ok(read(bytes));
  } catch (error) {
    return failWith("invalid_argument", `cannot decode the request: ${String(error)}`);
  }
}

/** grpc-js ends a stream with the status of an emitted error. */
function fail(call: Outgoing | Both, error: NlError): void {
  if (!call.cancelled) call.emit("error", toGrpcStatus(error));
}

function failOnBug(options: GrpcApiOptions, call: Outgoing | Both, bug: unknown): void {
  fail(call, internalError());
  options.onBug(bug);
}

/** A client's reset is reported by `cancelled`, so the error event can be ignored. */
function ignoreReset(): void {}
