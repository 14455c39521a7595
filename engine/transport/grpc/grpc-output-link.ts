import type { ServiceError } from "@grpc/grpc-js";
import { WorkerService } from "../../../proto/gen/nl/v1/worker.ts";
import { whenAborted } from "../../lib/first-of.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { type NodeId, parseAttemptId } from "../../model/ids.ts";
import type { Rpc } from "../../model/wire/rpc.ts";
import type { ArtifactChunk } from "../../platform/artifact-reader.ts";
import type { LinkedNode } from "../../platform/leader-link.ts";
import type { OutputLink } from "../../platform/output-link.ts";
import { decodeChunk, type OutputChunk } from "../../platform/output-reader.ts";
import { errorOfCall, slowNode } from "./grpc-failure.ts";
import { type ChannelOptions, NodeChannels, READ_PING_TIMEOUT_MILLIS } from "./node-channels.ts";
import { openStream } from "./open-stream.ts";

/** A frozen node accepts the connection and then says nothing. */
const CONNECT_MILLIS = 5_000;

/** Reads output from the node that holds it, at the reader's pace. */
export class GrpcOutputLink implements OutputLink {
  readonly channels: NodeChannels;

  constructor(options: ChannelOptions) {
    this.channels = new NodeChannels({ ...options, pingTimeoutMillis: READ_PING_TIMEOUT_MILLIS });
  }

  /** Connects to the node, unless it is connected. False for a node that is only slow. */
  async isUnreachable(node: LinkedNode): Promise<boolean> {
    const client = await this.channels.connect(node, CONNECT_MILLIS);
    return !client.ok && client.error === "unreachable";
  }

  async *read(
    request: Parameters<OutputLink["read"]>[0],
  ): AsyncGenerator<Result<OutputChunk, NlError>> {
    const { jobId, number } = parseAttemptId(request.attemptId);
    const { offset, tailBytes, follow, holds } = request;
    const position = { offset, tailBytes, follow, holds, untilJobOver: false };
    const rpc = WorkerService.readLocalOutput;
    const message = { jobId, attempt: number, ...position };
    for await (const chunk of this.#stream(rpc, message, request)) {
      yield chunk.ok ? ok(decodeChunk(chunk.value)) : chunk;
    }
  }

  async *readArtifacts(
    request: Parameters<OutputLink["readArtifacts"]>[0],
  ): AsyncGenerator<Result<ArtifactChunk, NlError>> {
    const { jobId, number: attempt } = parseAttemptId(request.attemptId);
    const { path, list, resumeAt } = request;
    const message = { jobId, attempt, path, list, resumeAt, allKinds: true };
    for await (const chunk of this.#stream(WorkerService.readLocalArtifacts, message, request)) {
      // Fields that are absent on the wire are undefined, like those that a chunk lacks.
      yield chunk.ok ? ok(chunk.value as ArtifactChunk) : chunk;
    }
  }

  async *#stream<Req, Res>(
    rpc: Rpc<Req, Res>,
    message: Req,
    { source, signal }: Pick<Parameters<OutputLink["read"]>[0], "source" | "signal">,
  ): AsyncGenerator<Result<Res, NlError>> {
    const { nodeId, address } = source;
    const node = { nodeId: nodeId as NodeId, address };
    const client = await this.channels.connect(node, CONNECT_MILLIS);
    if (!client.ok)
      return yield err(client.error === "slow" ? slowNode(nodeId) : unreachable(nodeId));
    const call = openStream(client.value, rpc, message);
    const stopListening = whenAborted(signal)(() => call.cancel());
    try {
      for await (const item of call as AsyncIterable<Res>) yield ok(item);
    } catch (error) {
      if (!signal.aborted) yield err(lost(error as ServiceError, nodeId));
    } finally {
      stopListening();
      call.cancel();
    }
  }
}

/** After a broken stream, only the next connection shows whether the node is down. */
function lost(error: ServiceError, nodeId: string): NlError {
  const known = errorOfCall(error, `output on node ${nodeId}`);
  return known.code === "indefinite" ? slowNode(nodeId) : known;
}

function unreachable(nodeId: string): NlError {
  return nlError(
    "unreachable",
    `node ${nodeId}, which stores this output, is unreachable`,
    "the output is on that node's disk: try again when it is back",
    1_000,
  );
}
