import type { PeerId, UnixMillis } from "../../model/ids.ts";
import type { Clock } from "../../platform/clock.ts";
import type { PeerAddress, Transport, TransportEvent } from "../../platform/transport.ts";
import type { Message } from "../../raft/types.ts";
import type { FakeWorld } from "./fake-world.ts";

const HOP_MILLIS = 1;

type Listener = (event: TransportEvent) => void;

/** A network of one data centre: 1 ms a hop, and processes that can die. */
export class FakeNetwork {
  readonly #world: FakeWorld;
  readonly #listening = new Map<PeerId, Listener>();
  readonly #cut = new Set<PeerId>();
  messageCount = 0;
  /** The latest peer table given to each node. */
  readonly peersOf = new Map<PeerId, readonly PeerAddress[]>();
  /** How far the wall clock of a node is ahead. */
  readonly aheadMillis = new Map<PeerId, number>();

  constructor(world: FakeWorld) {
    this.#world = world;
  }

  transportOf(self: PeerId): Transport {
    return {
      start: (onEvent) => this.#join(self, onEvent),
      setPeers: (peers) => void this.peersOf.set(self, peers),
      send: (messages) => {
        for (const message of messages) this.#send(message);
      },
      stop: () => this.#leave(self),
    };
  }

  /** Silently drops all messages to and from `peer`. */
  cut(peer: PeerId): void {
    this.#cut.add(peer);
  }

  /** Delivers a claim from `by` that `peer` was removed. */
  expel(peer: PeerId, by: PeerId): void {
    this.#emit(peer, { kind: "removed-by", peer: by, detail: `peer ${peer} was removed` });
  }

  heal(): void {
    this.#cut.clear();
  }

  clockOf(peer: PeerId): Clock {
    const { clock } = this.#world;
    const now = (): UnixMillis => (clock.now() + (this.aheadMillis.get(peer) ?? 0)) as UnixMillis;
    return { ...clock, now };
  }

  isReachable(from: PeerId, to: PeerId): boolean {
    return !this.#cut.has(from) && !this.#cut.has(to);
  }

  #send(message: Message): void {
    this.messageCount += 1;
    if (!this.isReachable(message.from, message.to)) return;
    if (!this.#listening.has(message.from)) return;
    const clockAt = this.clockOf(message.from).now();
    this.#emit(message.to, { kind: "message", message, clockAt });
  }

  #join(self: PeerId, onEvent: Listener): void {
    for (const peer of this.#listening.keys()) {
      this.#emit(peer, { kind: "peer-opened", peer: self });
      this.#world.timers.after(HOP_MILLIS, () => onEvent({ kind: "peer-opened", peer }));
    }
    this.#listening.set(self, onEvent);
  }

  #leave(self: PeerId): void {
    this.#listening.delete(self);
    for (const peer of this.#listening.keys()) {
      this.#emit(peer, { kind: "peer-closed", peer: self });
      this.#emit(peer, { kind: "peer-down", peer: self });
    }
  }

  #emit(peer: PeerId, event: TransportEvent): void {
    this.#world.timers.after(HOP_MILLIS, () => this.#listening.get(peer)?.(event));
  }
}
