import type { ChannelCredentials, Client, ServiceError } from "@grpc/grpc-js";
import { asIs } from "../../lib/bytes/as-buffer.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { backoffMillis } from "../../lib/time/backoff.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { INSTANCE_IS_COPY } from "../../model/node/instance.ts";
import type { LinkedNode } from "../../platform/leader-link.ts";
import { errorOfCall } from "./grpc-failure.ts";
import { NodeChannels } from "./node-channels.ts";

/** A server that cannot be reached in this time is skipped. */
const CONNECT_MILLIS_MAX = 1_000;

/** A task host calls only while its agent is down, and may never need the connection again. */
const IDLE_MILLIS = 30_000;

/**
 * The random pause after a handshake that the server has timed out. Its maximum doubles each time.
 * If a thousand workers dialled again at once, none of their handshakes would ever finish in time.
 */
const OVERLOAD_PAUSE = { baseMillis: 4_000, maxMillis: 30_000 };

type Pause = { readonly count: number; readonly untilMillis: number };

export type AnyServerOptions = {
  readonly credentials: ChannelCredentials;
  /** The currently known servers. */
  readonly servers: () => readonly LinkedNode[];
  /** Timeout per server, since one may be frozen. */
  readonly callMillis: number;
};

/**
 * Sends calls from a non-server process to any server that answers. Use it only for idempotent
 * calls: if the response is lost, the next server is tried. The same happens when a server rejects
 * the call, since it may be partitioned or too old to know the method.
 */
export class AnyServer {
  readonly #options: AnyServerOptions;
  readonly #channels: NodeChannels;
  /** The server that answered last is tried first. */
  #preferred = "";
  #isCutOff = false;
  /** By server, until a connection to it opens. */
  readonly #pauses = new Map<string, Pause>();

  constructor(options: AnyServerOptions) {
    this.#options = options;
    this.#channels = new NodeChannels({
      credentials: options.credentials,
      idleMillis: IDLE_MILLIS,
      onOverloaded: (server) => this.#pause(server),
    });
  }

  /** Whether the last call found no server to connect to. */
  get isCutOff(): boolean {
    return this.#isCutOff;
  }

  async call(path: string, request: Buffer): Promise<Result<Uint8Array, NlError>> {
    const servers = this.#options.servers();
    const isPreferred = ({ nodeId }: LinkedNode): boolean => nodeId === this.#preferred;
    const inOrder = [
      ...servers.filter(isPreferred),
      ...servers.filter((server) => !isPreferred(server)),
    ];
    let failure = nlError("unreachable", "no server of the cluster is reachable");
    let hasConnected = false;
    for (const server of inOrder) {
      if (performance.now() < (this.#pauses.get(server.nodeId)?.untilMillis ?? 0)) continue;
      const client = await this.#channels.connect(server, CONNECT_MILLIS_MAX);
      if (!client.ok) continue;
      this.#pauses.delete(server.nodeId);
      hasConnected = true;
      this.#isCutOff = false;
      const answer = await this.#call(client.value, { path, request, server });
      if (answer.ok) {
        this.#preferred = server.nodeId;
        return answer;
      }
      failure = answer.error;
      // The leader gives this answer once.
      if (failure.code === INSTANCE_IS_COPY) break;
    }
    if (!hasConnected) this.#isCutOff = true;
    return err(failure);
  }

  /** Uses new certificates for subsequent calls. */
  renew(credentials: ChannelCredentials): void {
    this.#channels.renew(credentials);
  }

  close(): void {
    this.#channels.close();
  }

  #pause({ nodeId }: LinkedNode): void {
    const attempt = this.#pauses.get(nodeId)?.count ?? 0;
    const millis = backoffMillis({ ...OVERLOAD_PAUSE, attempt, fraction: Math.random() });
    this.#pauses.set(nodeId, { count: attempt + 1, untilMillis: performance.now() + millis });
  }

  #call(
    client: Client,
    call: { readonly path: string; readonly request: Buffer; readonly server: LinkedNode },
  ): Promise<Result<Uint8Array, NlError>> {
    const { path, request, server } = call;
    const options = { deadline: Date.now() + this.#options.callMillis };
    return new Promise((resolve) => {
      const done = (failure: ServiceError | null, answer?: Buffer): void => {
        if (answer !== undefined) resolve(ok(answer));
        else if (failure) resolve(err(errorOfCall(failure, `${path} at node ${server.nodeId}`)));
      };
      client.makeUnaryRequest(path, asIs, asIs, request, options, done);
    });
  }
}
