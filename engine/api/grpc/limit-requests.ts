import type { Readable } from "node:stream";
import type { ServerInterceptingCall, ServerInterceptor } from "@grpc/grpc-js";
import { BodyGate, isSmallBody, TOO_MANY_BODIES } from "../pipeline/body-gate.ts";
import { toGrpcStatus } from "./status.ts";

type Call = Parameters<ServerInterceptor>[1];

/** A large request that has a share of the memory. */
type Holder = {
  readonly call: Call;
  readonly sinceMillis: number;
  readonly leave: () => void;
  missingBytes: number;
};

/** The calls between nodes. A forwarded call already has a share on the server that received it. */
const NODE_PATHS = /^\/nl\.v1\.(Worker|Hosts|Blobs|Upkeep|Forward)\//;
/** A gRPC message begins with a flag and its length. */
const PREFIX_BYTES = 5;
/** After this time, a request loses its share to one that does not fit. */
export const SHARE_MILLIS = 15_000;

/**
 * Rejects a user's unary call by its announced length while too many large ones are in progress.
 * A call cannot wait instead, because the window of a fast connection admits its whole message.
 */
export function limitRequests(memoryBytes: number, nowMillis: () => number): ServerInterceptor {
  const gate = new BodyGate(memoryBytes);
  /** Oldest first. */
  const holders = new Set<Holder>();

  const release = (holder: Holder): void => {
    if (holders.delete(holder)) holder.leave();
  };

  const enter = (sizeBytes: number): (() => void) | null => {
    let leave = gate.enter(sizeBytes);
    for (const holder of holders) {
      if (leave !== null || nowMillis() - holder.sinceMillis < SHARE_MILLIS) break;
      // The handler of a complete request may have had an effect, so that call goes on.
      if (holder.missingBytes > 0) reject(holder.call);
      release(holder);
      leave = gate.enter(sizeBytes);
    }
    return leave;
  };

  const admit = (call: Call, sizeBytes: number): Holder | null => {
    if (isSmallBody(sizeBytes)) return null;
    const leave = enter(sizeBytes);
    if (leave === null) {
      reject(call);
      return null;
    }
    const holder = { call, sinceMillis: nowMillis(), leave, missingBytes: sizeBytes };
    holders.add(holder);
    streamOf(call).once("close", () => release(holder));
    return holder;
  };

  return ({ path, requestStream, responseStream }, call) => {
    if (!requestStream && !responseStream && !NODE_PATHS.test(path))
      followRequest(streamOf(call), (sizeBytes) => admit(call, sizeBytes));
    // grpc-js needs only the interface, and its wrapper would slow every call.
    return call as ServerInterceptingCall;
  };
}

/** grpc-js shows an interceptor only whole messages, so this reads its private field. */
const streamOf = (call: Call): Readable => (call as Call & { readonly stream: Readable }).stream;

/** Sees each chunk before grpc-js does. `admit` gets the announced length. */
function followRequest(stream: Readable, admit: (sizeBytes: number) => Holder | null): void {
  let start: Buffer | null = null;
  let holder: Holder | null = null;
  const onData = (data: Buffer): void => {
    if (holder !== null) {
      holder.missingBytes -= data.length;
      return;
    }
    start = start === null ? data : Buffer.concat([start, data]);
    if (start.length < PREFIX_BYTES) return;
    holder = stream.destroyed ? null : admit(start.readUInt32BE(1));
    if (holder === null) stream.off("data", onData);
    else holder.missingBytes -= start.length - PREFIX_BYTES;
  };
  stream.prependListener("data", onData);
}

/** grpc-js then discards the rest of the request, and sends no second status. */
const reject = (call: Call): void => call.sendStatus(toGrpcStatus(TOO_MANY_BODIES));
