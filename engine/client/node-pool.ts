import {
  type ChannelCredentials,
  type Client,
  connectivityState,
  credentials as grpcCredentials,
} from "@grpc/grpc-js";
import { assert } from "../lib/assert.ts";
import { DIRECT_CHANNEL } from "../lib/network/direct-channel.ts";
import type { NlError } from "../model/error-code.ts";
import { FEATURE_LEVEL } from "../model/feature-level.ts";
import { linkOf, watchedClient } from "../transport/grpc/watched-client.ts";
import { CLUSTER_SERVER_NAME } from "./cluster-server-name.ts";
import { type Credentials, diagnoseDial } from "./diagnose-dial.ts";

const ADDRESSES_MAX = 256;
/** How many addresses are probed to diagnose a connection failure. */
const DIAGNOSED_MAX = 5;
/** A longer delay is reported through `onDelay`. An election usually finishes sooner. */
const DELAY_MILLIS = 2_000;
/** Timeout for the TCP and TLS handshakes. A slower node is skipped. */
const DIAL_MILLIS = 2_000;
const DIAL_MILLIS_MIN = 250;
/** The extra time for a node that has begun to respond. */
const SLOW_DIAL_MILLIS = 10_000;
/**
 * After a leader change, clients spread their handshakes over this period so that they do not
 * overload the new leader. Other nodes forward their calls meanwhile.
 */
const MOVE_MILLIS = 1_000;
/** How long a failed address is not preferred, even if it is the leader. */
const AVOID_MILLIS = 10_000;
/** A leader that is silent for this long during a call is about to be replaced. */
const PING = { intervalMillis: 500, timeoutMillis: 1_000 };
const RECEIVE_BYTES_MAX = 16 * 1024 * 1024;

const OPTIONS = {
  ping: PING,
  // Lets a server tell nl from other programs, and reject every call of a release that is too old.
  "grpc.primary_user_agent": `nl-level/${FEATURE_LEVEL}`,
  "grpc.ssl_target_name_override": CLUSTER_SERVER_NAME,
  "grpc.default_authority": CLUSTER_SERVER_NAME,
  "grpc.max_receive_message_length": RECEIVE_BYTES_MAX,
  "grpc.use_local_subchannel_pool": 1,
  ...DIRECT_CHANNEL,
};

/** Callbacks for events other than call results. */
export type PoolEvents = {
  /** Reports a leader other than the first node tried. Caching it saves a hop next time. */
  readonly onLeader?: (address: string) => void;
  /** Reports why calls are being retried. Called at most once until a call succeeds. */
  readonly onDelay?: (why: NlError) => void;
};

/** A cluster's addresses, with one channel each, and the choice of which to call next. */
export class NodePool {
  readonly #credentials: Credentials;
  readonly #channelCredentials: ChannelCredentials;
  readonly #addresses: string[];
  readonly #clients = new Map<string, Client>();
  readonly #failedAt = new Map<string, number>();
  readonly #workers = new Set<string>();
  readonly #events: PoolEvents;
  #isDelayReported = false;
  #current = 0;
  /** The node that responded last. Used until the leader, `current`, is connected. */
  #known: string | null = null;
  #dialAt = 0;
  #hasConnected = false;
  #isClosed = false;

  /** Throws if the key does not match the certificate, or if either is not valid PEM. */
  constructor(addresses: readonly string[], credentials: Credentials, events: PoolEvents = {}) {
    assert(addresses.length > 0, "a client knows at least one address");
    this.#addresses = [...new Set(addresses)].slice(0, ADDRESSES_MAX);
    this.#credentials = credentials;
    this.#events = events;
    const { ca, key, cert } = credentials;
    const bytes = (pem: string): Buffer => Buffer.from(pem);
    this.#channelCredentials = grpcCredentials.createSsl(bytes(ca), bytes(key), bytes(cert));
  }

  get addresses(): readonly string[] {
    return this.#addresses;
  }

  /** The leader if it is known, otherwise the node that responded last. */
  get current(): string {
    return this.#addresses[this.#current] ?? "";
  }

  /**
   * The node for a call that any server can forward: `current` once it is connected, and the
   * previous node until then. Calls therefore never wait for a handshake or for an unreachable
   * leader.
   */
  nearest(): string {
    const known = this.#known;
    if (known === null || this.#isClosed) return this.current;
    const isKnownThere = channelState(this.#clientOf(known)) === connectivityState.READY;
    if (isKnownThere && performance.now() < this.#dialAt) return known;
    const leader = this.#clientOf(this.current);
    const state = channelState(leader);
    if (state === connectivityState.READY || !isKnownThere) this.#known = null;
    else if (state === connectivityState.TRANSIENT_FAILURE) this.#giveUp(leader, known);
    return this.#known ?? this.current;
  }

  /** True once a handshake with any node has succeeded. */
  get hasConnected(): boolean {
    return this.#hasConnected;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** The address after this one. */
  after(address: string): string {
    const at = this.#addresses.indexOf(address);
    return this.#addresses[(at + 1) % this.#addresses.length] ?? "";
  }

  /** Switches to the next address, unless another call has already done so. */
  moveOn(from: string): void {
    this.#failedAt.set(from, performance.now());
    if (this.#known === from) this.#known = null;
    if (this.current === from) this.#current = (this.#current + 1) % this.#addresses.length;
  }

  /** Records the leader, so that calls need not be forwarded. */
  prefer(address: string): void {
    if (address === this.current) return;
    const failedAt = this.#failedAt.get(address);
    if (failedAt !== undefined && performance.now() - failedAt < AVOID_MILLIS) return;
    this.learn([address]);
    const at = this.#addresses.indexOf(address);
    if (at === -1) return;
    this.#known = this.nearest();
    this.#current = at;
    const before = this.#clients.get(address);
    const isThere = before !== undefined && channelState(before) === connectivityState.READY;
    this.#dialAt = isThere ? 0 : performance.now() + Math.random() * MOVE_MILLIS;
    this.#events.onLeader?.(address);
  }

  /** Records that a call that started at `startedAt` is being retried. */
  repeats(why: NlError, startedAt: number): void {
    if (this.#isDelayReported || performance.now() - startedAt < DELAY_MILLIS) return;
    this.#isDelayReported = true;
    this.#events.onDelay?.(why);
  }

  answered(): void {
    this.#isDelayReported = false;
  }

  /** Replaces the address of a worker node with its servers. False if `error` names no other. */
  redirect(worker: string, error: NlError): boolean {
    const servers = error.servers?.filter((one) => one !== worker && !this.#workers.has(one)) ?? [];
    if (servers.length === 0 || this.#workers.size >= ADDRESSES_MAX) return false;
    this.#workers.add(worker);
    const at = this.#addresses.indexOf(worker);
    if (at === -1) return true;
    this.#addresses.splice(at, 1);
    // If no server can be reached, calls fail as quickly as with the servers' own addresses.
    if (this.#addresses.length === 0) this.#hasConnected = false;
    this.learn(servers);
    this.#current = at % this.#addresses.length;
    this.#known = null;
    return true;
  }

  /** Adds the addresses of discovered members. */
  learn(addresses: readonly string[]): void {
    for (const address of addresses) {
      if (this.#addresses.length >= ADDRESSES_MAX) return;
      if (!this.#addresses.includes(address)) this.#addresses.push(address);
    }
  }

  /**
   * Returns a connected channel (synchronously if there is one), or undefined if connecting fails.
   * Each address gets a share of the remaining time, so that an unreachable one cannot use all of
   * it.
   */
  connected(address: string, leftMillis = Infinity): Client | Promise<Client | undefined> {
    // A call that was backing off during `close` would otherwise leak a connection.
    if (this.#isClosed) return Promise.resolve(undefined);
    const client = this.#clientOf(address);
    if (channelState(client) === connectivityState.READY) return client;
    const share = Math.max(leftMillis / this.#addresses.length, DIAL_MILLIS_MIN);
    return this.#dial(address, client, Math.min(share, DIAL_MILLIS));
  }

  /** Whether the link to this node is so slow that calls queue behind data. */
  isBacklogged(address: string): boolean {
    const client = this.#clients.get(address);
    return client !== undefined && linkOf(client).isBacklogged();
  }

  /** Explains why no node can be reached. */
  diagnose(): Promise<NlError> {
    return diagnoseDial(this.#addresses.slice(0, DIAGNOSED_MAX), this.#credentials);
  }

  close(): void {
    this.#isClosed = true;
    for (const client of this.#clients.values()) client.close();
    this.#clients.clear();
  }

  async #dial(address: string, client: Client, millis: number): Promise<Client | undefined> {
    const isReady =
      (await becomesReady(client, millis)) ||
      (linkOf(client).receivedBytes() > 0 && (await becomesReady(client, SLOW_DIAL_MILLIS)));
    if (isReady) {
      this.#hasConnected = true;
      return client;
    }
    this.#forget(address, client);
    return undefined;
  }

  /**
   * Falls back to `known`, which forwards calls, when the leader is unreachable from this client.
   */
  #giveUp(leader: Client, known: string): void {
    this.#failedAt.set(this.current, performance.now());
    this.#forget(this.current, leader);
    this.#current = this.#addresses.indexOf(known);
    this.#known = null;
  }

  /**
   * Drops the channel, because a new one dials immediately instead of waiting for gRPC's backoff.
   */
  #forget(address: string, client: Client): void {
    if (this.#clients.get(address) !== client) return;
    this.#clients.delete(address);
    client.close();
  }

  #clientOf(address: string): Client {
    let client = this.#clients.get(address);
    if (client === undefined) {
      client = watchedClient(address, this.#channelCredentials, OPTIONS);
      this.#clients.set(address, client);
    }
    return client;
  }
}

/** Returns the state of the channel, and starts connecting if it is idle. */
const channelState = (client: Client): connectivityState =>
  client.getChannel().getConnectivityState(true);

function becomesReady(client: Client, millis: number): Promise<boolean> {
  const deadline = Date.now() + millis;
  const channel = client.getChannel();
  return new Promise((resolve) => {
    const check = (): void => {
      const state = channel.getConnectivityState(true);
      if (state === connectivityState.READY) resolve(true);
      else if (state === connectivityState.TRANSIENT_FAILURE) resolve(false);
      else if (state === connectivityState.SHUTDOWN) resolve(false);
      else
        channel.watchConnectivityState(state, deadline, (late) =>
          late ? resolve(false) : check(),
        );
    };
    check();
  });
}
