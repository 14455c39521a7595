import {
  type handleUnaryCall,
  Metadata,
  type MethodDefinition,
  type Server,
  type ServerUnaryCall,
  type UntypedHandleCall,
} from "@grpc/grpc-js";
import { CallsService } from "../../../proto/gen/nl/v1/calls.ts";
import { ClusterService } from "../../../proto/gen/nl/v1/cluster.ts";
import { ForwardService } from "../../../proto/gen/nl/v1/forward.ts";
import { ArtifactPiece, JobsService, OutputChunk } from "../../../proto/gen/nl/v1/jobs.ts";
import { WatchService } from "../../../proto/gen/nl/v1/watch.ts";
import { WorkerService } from "../../../proto/gen/nl/v1/worker.ts";
import { assert } from "../../lib/assert.ts";
import { asBuffer, asIs } from "../../lib/bytes/as-buffer.ts";
import { bulkEncoder } from "../../lib/bytes/bulk-encoder.ts";
import type { Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { type OperationPolicy, POLICIES_BY_PATH } from "../../model/operations.ts";
import type { Api } from "../pipeline/api.ts";
import type { Caller } from "../pipeline/caller.ts";
import { callerOf, type IdentifyingNode } from "./grpc-caller.ts";
import { internalError, toGrpcStatus } from "./status.ts";
import { handleStream, handleSubmitStream, handleWatch } from "./streams.ts";

export type GrpcApiOptions = IdentifyingNode & {
  readonly api: Api;
  readonly onBug: (bug: unknown) => void;
};

type Rpc = Pick<MethodDefinition<never, never>, "path" | "requestStream" | "responseStream">;
type Service = Readonly<Record<string, Rpc>>;

/**
 * Serves every declared operation on a gRPC server. Requests are passed on as bytes, so
 * that the pipeline can reject an oversized or malformed one with a proper error.
 */
export function registerApi(server: Server, options: GrpcApiOptions): void {
  const { api } = options;
  const output = { ...JobsService.readOutput, responseSerialize: bulkEncoder(OutputChunk) };
  const readArtifacts = {
    ...JobsService.readArtifacts,
    responseSerialize: bulkEncoder(ArtifactPiece),
  };
  const { saveBackup, saveSnapshot } = ClusterService;
  const ownHandlers: Readonly<Record<string, UntypedHandleCall>> = {
    [JobsService.submitStream.path]: handleSubmitStream(options),
    [output.path]: handleStream(options, output, api.readOutput),
    [WorkerService.readLocalOutput.path]: handleStream(options, output, api.readLocalOutput),
    [readArtifacts.path]: handleStream(options, readArtifacts, api.readArtifacts),
    [WorkerService.readLocalArtifacts.path]: handleStream(
      options,
      readArtifacts,
      api.readLocalArtifacts,
    ),
    [WatchService.watch.path]: handleWatch(options),
    [saveBackup.path]: handleStream(options, saveBackup, api.saveBackup),
    [saveSnapshot.path]: handleStream(options, saveSnapshot, api.saveSnapshot),
    [ForwardService.call.path]: handleUnary(options, (call, caller) =>
      options.api.forwarded(caller, call.request),
    ),
  };
  for (const [path, { runsOn, stream }] of POLICIES_BY_PATH) {
    if (runsOn === "task-host") continue;
    const rpc = { path, requestStream: stream === "bidi", responseStream: stream !== undefined };
    const handler = ownHandlers[path] ?? handleMethod(options, path, runsOn);
    assert(stream === undefined || path in ownHandlers, `${path} has no stream handler`);
    server.addService(inBytes({ [path]: rpc }), { [path]: handler });
  }
}

/** The trailer that gives a client the leader's address after a forwarded call. */
const LEADER_TRAILER = "nl-leader";

function handleMethod(
  options: GrpcApiOptions,
  path: string,
  runsOn: OperationPolicy["runsOn"],
): handleUnaryCall<Buffer, Uint8Array> {
  const { api } = options;
  if (path === JobsService.waitJob.path || path === CallsService.waitAny.path) {
    return handleUnary(options, (call, caller) => {
      const disconnected = new AbortController();
      call.on("cancelled", () => disconnected.abort());
      return api.call(path, { ...caller, signal: disconnected.signal }, call.request);
    });
  }
  const hint = runsOn === "leader" ? () => leaderHint(api) : undefined;
  return handleUnary(options, (call, caller) => api.call(path, caller, call.request), hint);
}

type Answering = (
  call: ServerUnaryCall<Buffer, Uint8Array>,
  caller: Caller,
) => Promise<Result<Uint8Array, NlError>>;

/** Responds on every path, because an unhandled rejection would leave the call hanging. */
export const handleUnary =
  (
    options: GrpcApiOptions,
    answer: Answering,
    trailer?: () => Metadata | undefined,
  ): handleUnaryCall<Buffer, Uint8Array> =>
  (call, callback) => {
    const caller = callerOf(call, options);
    if (!caller.ok) {
      callback(toGrpcStatus(caller.error));
      return;
    }
    answer(call, caller.value).then(
      (done) => {
        if (done.ok) callback(null, done.value, trailer?.());
        else callback(toGrpcStatus(done.error));
      },
      (bug: unknown) => {
        callback(toGrpcStatus(internalError()));
        options.onBug(bug);
      },
    );
  };

function leaderHint(api: Api): Metadata | undefined {
  const address = api.leaderAddress();
  if (address === "") return undefined;
  const metadata = new Metadata();
  metadata.set(LEADER_TRAILER, address);
  return metadata;
}

/** The service's methods with raw bytes as their messages. */
export function inBytes(service: Service): Record<string, MethodDefinition<Buffer, Uint8Array>> {
  const methods: Record<string, MethodDefinition<Buffer, Uint8Array>> = {};
  for (const [name, { path, requestStream, responseStream }] of Object.entries(service)) {
    methods[name] = {
      path,
      requestStream,
      responseStream,
      requestSerialize: asIs,
      requestDeserialize: asIs,
      responseSerialize: asBuffer,
      responseDeserialize: asIs,
    };
  }
  return methods;
}
