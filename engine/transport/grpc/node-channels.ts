import {
  type ChannelCredentials,
  Client,
  type ClientOptions,
  connectivityState,
} from "@grpc/grpc-js";
import { DIRECT_CHANNEL } from "../../lib/direct-channel.ts";
import type { LinkedNode } from "../../platform/leader-link.ts";
import { nodeServerName } from "../../security/certificates/server-name.ts";

/** Limit on open channels: enough for a cluster's current and recent members. */
const CHANNELS_MAX = 32;
const KEEPALIVE_MILLIS = 2_000;
const KEEPALIVE_TIMEOUT_MILLIS = 2_000;
const RECEIVE_BYTES_MAX = 16 * 1024 * 1024;

const OPTIONS: ClientOptions = {
  // Stream resets count against a connection, so do not share this one.
  "grpc.use_local_subchannel_pool": 1,
  "grpc.keepalive_time_ms": KEEPALIVE_MILLIS,
  "grpc.keepalive_timeout_ms": KEEPALIVE_TIMEOUT_MILLIS,
  "grpc.max_receive_message_length": RECEIVE_BYTES_MAX,
  ...DIRECT_CHANNEL,
  "grpc.initial_reconnect_backoff_ms": 50,
  "grpc.min_reconnect_backoff_ms": 50,
  "grpc.max_reconnect_backoff_ms": 1_000,
};

/** One open channel per other node, for calls from node to node. */
export class NodeChannels {
  #credentials: ChannelCredentials;
  readonly #idle: ClientOptions;
  /** By name and address, oldest first. */
  readonly #clients = new Map<string, Client>();

  /** A connection that is unused for `idleMillis` is closed. */
  constructor(credentials: ChannelCredentials, idleMillis: number | null = null) {
    this.#credentials = credentials;
    this.#idle = idleMillis === null ? {} : { "grpc.client_idle_timeout_ms": idleMillis };
  }

  /** Calls in progress continue; later ones open channels with the new certificate. */
  renew(credentials: ChannelCredentials): void {
    this.#credentials = credentials;
    this.close();
  }

  to(target: LinkedNode): Client {
    const key = `${target.nodeId} ${target.address}`;
    const known = this.#clients.get(key);
    if (known !== undefined) return known;
    if (this.#clients.size >= CHANNELS_MAX) this.#closeOldest();
    const client = new Client(target.address, this.#credentials, {
      ...OPTIONS,
      ...this.#idle,
      "grpc.ssl_target_name_override": nodeServerName(target.nodeId),
      "grpc.default_authority": nodeServerName(target.nodeId),
    });
    this.#clients.set(key, client);
    return client;
  }

  /**
   * Provides a connected channel, or null if none is ready by `deadline` (wall clock). Calls back
   * synchronously if the channel is already connected.
   */
  connected(target: LinkedNode, deadline: number, done: (client: Client | null) => void): void {
    const client = this.to(target);
    const channel = client.getChannel();
    const check = (): void => {
      const state = channel.getConnectivityState(true);
      if (state === connectivityState.READY) done(client);
      else if (state === connectivityState.TRANSIENT_FAILURE) this.#drop(client, done);
      else if (state === connectivityState.SHUTDOWN) done(null);
      else {
        channel.watchConnectivityState(state, deadline, (late) => {
          if (late) this.#drop(client, done);
          else check();
        });
      }
    };
    check();
  }

  /** A fresh channel dials at once next time, instead of waiting for its backoff. */
  #drop(client: Client, done: (client: null) => void): void {
    for (const [key, known] of this.#clients) {
      if (known === client) this.#clients.delete(key);
    }
    client.close();
    done(null);
  }

  close(): void {
    for (const client of this.#clients.values()) client.close();
    this.#clients.clear();
  }

  #closeOldest(): void {
    for (const [key, client] of this.#clients) {
      client.close();
      this.#clients.delete(key);
      return;
    }
  }
}
