import { type ChannelCredentials, type Client, credentials } from "@grpc/grpc-js";
import { err, ok, type Result } from "../../lib/result.ts";
import type { LinkedNode } from "../../platform/leader-link.ts";
import type { TlsIdentity } from "../../security/certificates/certificate-files.ts";
import { connectOnce } from "./connect-once.ts";
import { observingSockets } from "./socket-credentials.ts";
import type { Tunnels } from "./tunnels.ts";

/**
 * `unreachable`: the connection was rejected, or not even the node's kernel responded. `slow`: there
 * is no connection yet, and nothing shows that the node is down.
 */
export type ConnectFailure = "unreachable" | "slow";

type Done = (connected: Result<Client, ConnectFailure>) => void;

export type ChannelOptions = {
  readonly credentials: ChannelCredentials;
  /** On a server, the connections that worker nodes have opened. They are preferred to dialling. */
  readonly tunnels?: Tunnels;
  /** A connection that is unused for this long is closed. */
  readonly idleMillis?: number;
  /** A connection is closed after this much silence. The default suits calls that can go elsewhere. */
  readonly pingTimeoutMillis?: number;
  /** Called when a node has accepted a connection, and its handshake has failed after a long time. */
  readonly onOverloaded?: (target: LinkedNode) => void;
};

/** Reading stored data often has no other node to turn to. */
export const READ_PING_TIMEOUT_MILLIS = 8_000;

const PING_MILLIS = 2_000;
const PING_TIMEOUT_MILLIS = 2_000;
/** The time for TCP to connect, or for a tunnel to arrive. A busy node's kernel accepts at once. */
export const ACCEPT_MILLIS = 4_000;
const HANDSHAKE_MILLIS = 20_000;

export const channelOf = ({ caPem, keyPem, certificatePem }: TlsIdentity): ChannelCredentials =>
  credentials.createSsl(Buffer.from(caPem), Buffer.from(keyPem), Buffer.from(certificatePem));

/** At most one connection per other node, for calls from node to node. An ended one is forgotten. */
export class NodeChannels {
  #options: ChannelOptions;
  /** By name and address. */
  readonly #channels = new Map<string, NodeChannel>();

  constructor(options: ChannelOptions) {
    this.#options = options;
  }

  /** Calls in progress continue; later ones open channels with the new certificate. */
  renew(credentials: ChannelCredentials): void {
    this.#options = { ...this.#options, credentials };
    this.close();
  }

  /**
   * Provides a connected client, synchronously if there is one. A connection that is still opening
   * after `timeoutMillis` goes on opening for the next caller.
   */
  connected(target: LinkedNode, timeoutMillis: number, done: Done): void {
    const { tunnels } = this.#options;
    const tunnel = tunnels?.client(target.nodeId);
    if (tunnel !== undefined) {
      done(ok(tunnel));
      return;
    }
    const key = `${target.nodeId} ${target.address}`;
    const channel =
      this.#channels.get(key) ??
      new NodeChannel(target, this.#options, () => this.#channels.delete(key));
    this.#channels.set(key, channel);
    channel.wait(timeoutMillis, (connected) =>
      done(!connected.ok && tunnels?.isLost(target.nodeId) ? err("unreachable") : connected),
    );
  }

  connect(target: LinkedNode, timeoutMillis: number): Promise<Result<Client, ConnectFailure>> {
    return new Promise((resolve) => this.connected(target, timeoutMillis, resolve));
  }

  close(): void {
    for (const channel of [...this.#channels.values()]) channel.end(err("slow"));
  }
}

/** One dialled connection, and the callers that wait for it. */
class NodeChannel {
  readonly #client: Client;
  readonly #waiters = new Map<Done, Timer>();
  readonly #onEnded: () => void;
  readonly #onOverloaded: () => void;
  readonly #stopListening: (() => void) | undefined;
  #timer: Timer;
  #phase: "dialling" | "accepted" | "overdue" | "open" | "ended" = "dialling";

  constructor(target: LinkedNode, options: ChannelOptions, onEnded: () => void) {
    const { tunnels, idleMillis, pingTimeoutMillis = PING_TIMEOUT_MILLIS } = options;
    this.#onEnded = onEnded;
    this.#onOverloaded = () => options.onOverloaded?.(target);
    this.#timer = setTimeout(() => this.#onAcceptTimeout(), ACCEPT_MILLIS);
    this.#stopListening = tunnels?.onOpen(target.nodeId, (tunnel) => this.end(ok(tunnel)));
    this.#client = connectOnce(target, {
      credentials: observingSockets(options.credentials, () => {
        if (this.#phase === "dialling") this.#phase = "accepted";
      }),
      ping: { intervalMillis: PING_MILLIS, timeoutMillis: pingTimeoutMillis },
      settings: idleMillis === undefined ? {} : { "grpc.client_idle_timeout_ms": idleMillis },
      onOpen: () => this.#onOpen(),
      onEnd: () => this.#onEnd(tunnels?.isExpected(target.nodeId) ?? false),
    });
  }

  wait(timeoutMillis: number, done: Done): void {
    if (this.#phase === "open") {
      done(ok(this.#client));
      return;
    }
    const giveUp = (): void => {
      this.#waiters.delete(done);
      done(err("slow"));
    };
    this.#waiters.set(done, setTimeout(giveUp, timeoutMillis));
  }

  end(result: Result<Client, ConnectFailure>): void {
    if (this.#phase === "ended") return;
    this.#phase = "ended";
    this.#stopListening?.();
    this.#client.close();
    this.#onEnded();
    this.#settle(result);
  }

  #onOpen(): void {
    this.#phase = "open";
    this.#settle(ok(this.#client));
  }

  #onEnd(isTunnelExpected: boolean): void {
    if (this.#phase === "overdue") this.#onOverloaded();
    const isEarly = this.#phase === "dialling" || this.#phase === "accepted";
    // A firewall may have rejected the dial, so the tunnel gets the remaining time.
    if (isEarly && isTunnelExpected) this.#phase = "dialling";
    else this.end(err(isEarly ? "unreachable" : "slow"));
  }

  #onAcceptTimeout(): void {
    if (this.#phase === "dialling") {
      this.end(err("unreachable"));
      return;
    }
    this.#phase = "overdue";
    this.#timer = setTimeout(() => this.end(err("slow")), HANDSHAKE_MILLIS);
  }

  #settle(result: Result<Client, ConnectFailure>): void {
    clearTimeout(this.#timer);
    const waiters = [...this.#waiters];
    this.#waiters.clear();
    for (const [done, timer] of waiters) {
      clearTimeout(timer);
      done(result);
    }
  }
}
