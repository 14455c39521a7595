import {
  Metadata,
  type ServerDuplexStream,
  type ServerWritableStream,
  type UntypedHandleCall,
} from "@grpc/grpc-js";
import {
  ClusterService,
  ClusterStatus,
  type GetStatusRequest,
} from "../../../proto/gen/nl/v1/cluster.ts";
import {
  type ArtifactPiece,
  Failure,
  JobsService,
  type OutputChunk,
  type ReadOutputRequest,
  type SubmitStreamRequest,
  type SubmitStreamResponse,
} from "../../../proto/gen/nl/v1/jobs.ts";
import { NodesService } from "../../../proto/gen/nl/v1/nodes.ts";
import { SelectionService } from "../../../proto/gen/nl/v1/selection.ts";
import {
  type WatchFrame,
  type WatchRequest,
  WatchService,
} from "../../../proto/gen/nl/v1/watch.ts";
import { ERROR_CODES, type NlError } from "../../model/error-code.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { NodeId, UnixMillis } from "../../model/ids.ts";
import { bunTimers } from "../../node/bun-platform.ts";
import {
  type Authority,
  createAuthority,
  issueClientCertificate,
  issueNodeCertificate,
} from "../../security/certificates/certificates.ts";
import { GrpcServer } from "../../transport/grpc/grpc-server.ts";
import type { Credentials } from "../diagnose-dial.ts";
import { connect, type GrpcClient } from "../grpc-client.ts";

const now = Date.now() as UnixMillis;

/** Null: the server never responds. */
type Unary = (
  request: unknown,
) => { readonly value: object; readonly leader?: string } | NlError | null;

/** A fake node's handlers. Calls without a handler fail as `internal`. */
export type FakeBehaviour = {
  /** The response to a client's check of the level, which `unary` does not see. */
  readonly featureLevel?: number;
  readonly unary?: Unary;
  /** Without it, the server lacks the call, as one of 1.6.0 does. */
  readonly selectJobs?: Unary;
  readonly readOutput?: (call: ServerWritableStream<ReadOutputRequest, OutputChunk>) => void;
  readonly readArtifacts?: (call: ServerWritableStream<unknown, ArtifactPiece>) => void;
  readonly watch?: (call: ServerWritableStream<WatchRequest, WatchFrame>) => void;
  readonly submitStream?: (
    call: ServerDuplexStream<SubmitStreamRequest, SubmitStreamResponse>,
  ) => void;
};

/**
 * Fake servers with scripted failures, sharing one cluster's certificates, and clients for them.
 */
export class FakeServers {
  readonly #authority: Promise<Authority> = createAuthority({ clusterId: "fake", now }).then(must);
  /** The leaders that clients reported through `onLeader`. */
  readonly leaders: string[] = [];
  /** The errors that clients reported through `onDelay`. */
  readonly delays: string[] = [];
  readonly #closing: (() => unknown)[] = [];

  /** Starts a server and returns its address. */
  async start(
    behaviour: FakeBehaviour,
  ): Promise<{ readonly address: string; kill(): Promise<void> }> {
    const authority = await this.#authority;
    const node = { nodeId: "n1" as NodeId, addresses: [], now };
    const leaf = must(await issueNodeCertificate(authority, node));
    const tls = { ...leaf, caPem: authority.certificatePem };
    const server = new GrpcServer({ tls, timers: bunTimers() });
    const { unary = () => rejection, featureLevel = FEATURE_LEVEL } = behaviour;
    const status = { value: ClusterStatus.fromPartial({ featureLevel }) };
    const answer = unaryHandler((request) =>
      (request as GetStatusRequest).levelOnly ? status : unary(request),
    );
    const reject = (call: { emit(event: "error", error: object): boolean }): void => {
      call.emit("error", statusOf(rejection));
    };
    const names = Object.keys(JobsService);
    server.server.addService(JobsService, {
      ...Object.fromEntries(names.map((name) => [name, answer])),
      readOutput: handler(behaviour.readOutput ?? reject),
      readArtifacts: handler(behaviour.readArtifacts ?? reject),
      submitStream: handler(behaviour.submitStream ?? reject),
    });
    server.server.addService(
      ClusterService,
      Object.fromEntries(Object.keys(ClusterService).map((name) => [name, answer])),
    );
    if (behaviour.selectJobs !== undefined)
      server.server.addService(SelectionService, {
        selectJobs: unaryHandler(behaviour.selectJobs),
      });
    server.server.addService(NodesService, { listNodes: answer });
    server.server.addService(WatchService, { watch: handler(behaviour.watch ?? reject) });
    const port = must(await server.listen({ host: "127.0.0.1", port: 0 }));
    const kill = () => server.stop(0);
    this.#closing.push(kill);
    return { address: `127.0.0.1:${port}`, kill };
  }

  async credentials(): Promise<Credentials> {
    const authority = await this.#authority;
    const user = { user: "alice", role: "admin", now } as const;
    const leaf = must(await issueClientCertificate(authority, user));
    return { ca: authority.certificatePem, cert: leaf.certificatePem, key: leaf.keyPem };
  }

  async client(addresses: readonly string[], requestTimeoutMillis = 60_000): Promise<GrpcClient> {
    const credentials = await this.credentials();
    const onLeader = (address: string): void => void this.leaders.push(address);
    const onDelay = ({ code }: NlError): void => void this.delays.push(code);
    const client = connect({ addresses, credentials, requestTimeoutMillis, onLeader, onDelay });
    this.#closing.push(() => client.close());
    return client;
  }

  async stop(): Promise<void> {
    for (const close of this.#closing.splice(0).reverse()) await close();
  }
}

/** A handler that grpc-js can call for unary and streaming methods alike. */
const handler = <Call>(handle: (call: Call) => void): UntypedHandleCall =>
  handle as unknown as UntypedHandleCall;

const rejection: NlError = { code: "internal", message: "not here", hint: "", retryAfterMillis: 0 };

const unaryHandler =
  (answer: Unary) =>
  (
    call: { readonly request: unknown },
    done: (error: object | null, value?: object, trailer?: Metadata) => void,
  ): void => {
    const result = answer(call.request);
    if (result === null) return;
    if ("code" in result) done(statusOf(result));
    else {
      const trailer = new Metadata();
      if (result.leader !== undefined) trailer.set("nl-leader", result.leader);
      done(null, result.value, trailer);
    }
  };

export function statusOf(error: NlError) {
  const metadata = new Metadata();
  metadata.set("nl-failure-bin", Buffer.from(Failure.encode(error).finish()));
  if (error.isBrief) metadata.set("nl-brief", "true");
  return { code: ERROR_CODES[error.code].grpc, details: error.message, metadata };
}

function must<T, E>(result: { ok: true; value: T } | { ok: false; error: E }): T {
  if (!result.ok) throw new Error(JSON.stringify(result.error));
  return result.value;
}
