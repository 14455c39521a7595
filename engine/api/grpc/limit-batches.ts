import { subscribe } from "node:diagnostics_channel";
import type { ServerHttp2Stream } from "node:http2";
import { CallsService } from "../../../proto/gen/nl/v1/calls.ts";
import { FlowsService } from "../../../proto/gen/nl/v1/flows.ts";
import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { BodyGate, TOO_MANY_BODIES } from "../pipeline/body-gate.ts";
import { toGrpcStatus } from "./status.ts";

type Created = { readonly stream: ServerHttp2Stream; readonly headers: Record<string, unknown> };

/** The calls in which users send up to 4 MiB. Their clients repeat a rejected one. */
const BATCH_PATHS: ReadonlySet<unknown> = new Set(
  [JobsService.submitJobs, JobsService.submitNewer, FlowsService.submitFlow, CallsService.many].map(
    ({ path }) => path,
  ),
);
/** A gRPC message begins with a flag and its length. */
const PREFIX_BYTES = 5;

let isSubscribed = false;

/**
 * Rejects a batch by its announced length while this process is receiving too many. grpc-js buffers a
 * whole message before any handler or interceptor sees it.
 */
export function limitBatches(memoryBytes: number): void {
  if (isSubscribed) return;
  isSubscribed = true;
  const gate = new BodyGate(memoryBytes);
  subscribe("http2.server.stream.created", (message) => {
    const { stream, headers } = message as Created;
    if (!BATCH_PATHS.has(headers[":path"])) return;
    stream.once("data", (data: Buffer) => {
      if (data.length < PREFIX_BYTES || stream.closed || stream.headersSent) return;
      const leave = gate.enter(data.readUInt32BE(1));
      if (leave === null) reject(stream);
      else stream.once("close", leave);
    });
  });
}

function reject(stream: ServerHttp2Stream): void {
  const { code, details, metadata } = toGrpcStatus(TOO_MANY_BODIES);
  const status = { "grpc-status": code, "grpc-message": encodeURI(details) };
  const head = { ":status": 200, "content-type": "application/grpc" };
  stream.respond({ ...head, ...status, ...metadata.toHttp2Headers() }, { endStream: true });
  stream.close();
}
