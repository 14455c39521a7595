import {
  type ChannelCredentials,
  Client,
  type ClientOptions,
  connectivityState,
  credentials as grpcCredentials,
} from "@grpc/grpc-js";
import { assert } from "../lib/assert.ts";
import { DIRECT_CHANNEL } from "../lib/direct-channel.ts";
import type { NlError } from "../model/error-code.ts";
import { CLUSTER_SERVER_NAME } from "./cluster-server-name.ts";
import { type Credentials, diagnoseDial } from "./diagnose-dial.ts";

const ADDRESSES_MAX = 256;
/** Addresses that are asked once more why they cannot be reached. */
const DIAGNOSED_MAX = 5;
/** Whoever waits for longer is told what for: a new leader is there before, as a rule. */
const DELAY_MILLIS = 2_000;
/** From the first SYN to a TLS session; a node that needs longer is passed over. */
const DIAL_MILLIS = 2_000;
const DIAL_MILLIS_MIN = 250;
/**
 * When leadership moves, every client wants a connection to the new leader, which has better things
 * to do than so many handshakes: they come within this time, and calls go through other nodes.
 */
const MOVE_MILLIS = 1_000;
/** An address that just failed is not preferred again for so long, even when it leads. */
const SHUN_MILLIS = 10_000;
/** A node that is silent for so long with a call under way is about to be deposed if it leads. */
const KEEPALIVE_MILLIS = 500;
const KEEPALIVE_TIMEOUT_MILLIS = 1_000;
const RECEIVE_BYTES_MAX = 16 * 1024 * 1024;

const OPTIONS: ClientOptions = {
  "grpc.ssl_target_name_override": CLUSTER_SERVER_NAME,
  "grpc.default_authority": CLUSTER_SERVER_NAME,
  // A frozen node is noticed after at most the sum of the two.
  "grpc.keepalive_time_ms": KEEPALIVE_MILLIS,
  "grpc.keepalive_timeout_ms": KEEPALIVE_TIMEOUT_MILLIS,
  "grpc.max_receive_message_length": RECEIVE_BYTES_MAX,
  "grpc.use_local_subchannel_pool": 1,
  ...DIRECT_CHANNEL,
};

/** What a client says besides its answers. */
export type PoolEvents = {
  /** A node that leads, and was not the first to be asked: who remembers it saves itself a hop. */
  readonly onLeader?: (address: string) => void;
  /** Calls wait, and are made again, because of this. Told once until one of them is answered. */
  readonly onDelay?: (why: NlError) => void;
};

/** The addresses of a cluster, one channel each, and which of them to ask next. */
export class NodePool {
  readonly #credentials: Credentials;
  readonly #channelCredentials: ChannelCredentials;
  readonly #addresses: string[];
  readonly #clients = new Map<string, Client>();
  readonly #failedAt = new Map<string, number>();
  readonly #events: PoolEvents;
  #isDelayTold = false;
  #current = 0;
  /** Answered last, while there is no connection yet to `current`, which leads. */
  #known: string | null = null;
  #dialAt = 0;
  #hasConnected = false;
  #isClosed = false;

  /** Throws when a key does not belong to its certificate, or a text is none of the two. */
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

  /** The node to ask: the leader if known, else who answered last. */
  get current(): string {
    return this.#addresses[this.#current] ?? "";
  }

  /**
   * The node to ask when any would pass the call on: `current` once there is a connection to it,
   * until then the one that is known. So no call waits for a handshake, nor for a leader that
   * cannot be reached from here.
   */
  nearest(): string {
    const known = this.#known;
    if (known === null || this.#isClosed) return this.current;
    const isKnownThere = stateOf(this.#clientOf(known)) === connectivityState.READY;
    if (isKnownThere && performance.now() < this.#dialAt) return known;
    const leader = this.#clientOf(this.current);
    const state = stateOf(leader);
    if (state === connectivityState.READY || !isKnownThere) this.#known = null;
    else if (state === connectivityState.TRANSIENT_FAILURE) this.#giveUp(leader, known);
    return this.#known ?? this.current;
  }

  /** True once any node has answered the handshake. */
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

  /** Asks another node from now on, unless that was done already. */
  moveOn(from: string): void {
    this.#failedAt.set(from, performance.now());
    if (this.#known === from) this.#known = null;
    if (this.current === from) this.#current = (this.#current + 1) % this.#addresses.length;
  }

  /** Remembers who leads, so that calls need no hop. */
  prefer(address: string): void {
    if (address === this.current) return;
    const failedAt = this.#failedAt.get(address);
    if (failedAt !== undefined && performance.now() - failedAt < SHUN_MILLIS) return;
    this.learn([address]);
    const at = this.#addresses.indexOf(address);
    if (at === -1) return;
    this.#known = this.nearest();
    this.#current = at;
    const before = this.#clients.get(address);
    const isThere = before !== undefined && stateOf(before) === connectivityState.READY;
    this.#dialAt = isThere ? 0 : performance.now() + Math.random() * MOVE_MILLIS;
    this.#events.onLeader?.(address);
  }

  /** A call that began at `startedAt` is made again. */
  repeats(why: NlError, startedAt: number): void {
    if (this.#isDelayTold || performance.now() - startedAt < DELAY_MILLIS) return;
    this.#isDelayTold = true;
    this.#events.onDelay?.(why);
  }

  answered(): void {
    this.#isDelayTold = false;
  }

  /** Members that this client was not given. */
  learn(addresses: readonly string[]): void {
    for (const address of addresses) {
      if (this.#addresses.length >= ADDRESSES_MAX) return;
      if (!this.#addresses.includes(address)) this.#addresses.push(address);
    }
  }

  /**
   * A channel that is connected, at once when it was; undefined when it cannot be. Of the time that
   * is left each address gets its share: one that is cut off must not take that of the others.
   */
  connected(address: string, leftMillis = Infinity): Client | Promise<Client | undefined> {
    // Whoever was in the middle of a pause would open a connection that nobody closes.
    if (this.#isClosed) return Promise.resolve(undefined);
    const client = this.#clientOf(address);
    if (stateOf(client) === connectivityState.READY) return client;
    const share = Math.max(leftMillis / this.#addresses.length, DIAL_MILLIS_MIN);
    return this.#dial(address, client, Math.min(share, DIAL_MILLIS));
  }

  /** Why nobody can be reached, when that is so. */
  diagnose(): Promise<NlError> {
    return diagnoseDial(this.#addresses.slice(0, DIAGNOSED_MAX), this.#credentials);
  }

  close(): void {
    this.#isClosed = true;
    for (const client of this.#clients.values()) client.close();
    this.#clients.clear();
  }

  async #dial(address: string, client: Client, millis: number): Promise<Client | undefined> {
    const isReady = await becomesReady(client, millis);
    if (isReady) {
      this.#hasConnected = true;
      return client;
    }
    this.#forget(address, client);
    return undefined;
  }

  /** The leader cannot be reached from here: `known` passes the calls on. */
  #giveUp(leader: Client, known: string): void {
    this.#failedAt.set(this.current, performance.now());
    this.#forget(this.current, leader);
    this.#current = this.#addresses.indexOf(known);
    this.#known = null;
  }

  /** A fresh channel dials at once next time, instead of waiting for its backoff. */
  #forget(address: string, client: Client): void {
    if (this.#clients.get(address) !== client) return;
    this.#clients.delete(address);
    client.close();
  }

  #clientOf(address: string): Client {
    let client = this.#clients.get(address);
    if (client === undefined) {
      client = new Client(address, this.#channelCredentials, OPTIONS);
      this.#clients.set(address, client);
    }
    return client;
  }
}

/** Dials when nobody did. */
const stateOf = (client: Client): connectivityState =>
  client.getChannel().getConnectivityState(true);

function becomesReady(client: Client, millis: number): Promise<boolean> {
  const deadline = Date.now() + millis;
  const channel = client.getChannel();
  return new Promise((resolve) => {
    const look = (): void => {
      const state = channel.getConnectivityState(true);
      if (state === connectivityState.READY) resolve(true);
      else if (state === connectivityState.TRANSIENT_FAILURE) resolve(false);
      else if (state === connectivityState.SHUTDOWN) resolve(false);
      else
        channel.watchConnectivityState(state, deadline, (late) => (late ? resolve(false) : look()));
    };
    look();
  });
}
