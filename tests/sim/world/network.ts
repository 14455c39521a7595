import type { PeerId, UnixMillis } from "../../../engine/model/ids.ts";
import type { Clock } from "../../../engine/platform/clock.ts";
import type { Transport, TransportEvent } from "../../../engine/platform/transport.ts";
import type { Message } from "../../../engine/raft/types.ts";
import type { SimProcess } from "./sim-process.ts";
import type { SimRandom } from "./sim-random.ts";
import type { VirtualTime } from "./virtual-time.ts";

export type NetworkProfile = {
  readonly delayMillisMin: number;
  readonly delayMillisMax: number;
  readonly dropChance: number;
  readonly duplicateChance: number;
  /** How many copies at most, and how late the last of them may come. */
  readonly copiesMax: number;
  readonly copyMillisMax: number;
  /** Share of packets that come very late, and how late at most. */
  readonly spikeChance: number;
  readonly spikeMillisMax: number;
  /** False: packets of one direction keep their order, as on a stream. */
  readonly reorders: boolean;
};

/** How long after it was sent a packet may come at the latest, on a link that is not slow. */
export function latestMillisOf(profile: NetworkProfile): number {
  const { delayMillisMax, spikeChance, spikeMillisMax, duplicateChance, copyMillisMax } = profile;
  return Math.max(
    delayMillisMax,
    spikeChance > 0 ? spikeMillisMax : 0,
    duplicateChance > 0 ? copyMillisMax : 0,
  );
}

/** The identity that a handshake presents and checks: the store behind a peer id (contract 15). */
export type Identity = {
  readonly store: number;
  readonly accepts: (peer: PeerId, store: number) => boolean;
};

type Endpoint = {
  readonly process: SimProcess;
  readonly identity: Identity | null;
  readonly clock: Pick<Clock, "now"> | null;
  readonly life: number;
  /** The open streams, by peer, with the process life at the other end. */
  readonly open: Map<PeerId, number>;
  readonly onEvent: (event: TransportEvent) => void;
};

/** What happened to a message that arrived. */
export type DeliveryFault = "doubled" | "overtaken";

type Link = { readonly from: PeerId; readonly to: PeerId };

const REDIAL_MILLIS = 100;
const REDIALS_MAX = 12;
/** Bytes of a message besides the data of its entries, on a link that counts them. */
const MESSAGE_BYTES = 100;

/**
 * The network between the nodes. Cuts are directed. The death of a process closes its streams and
 * makes redials fail; the death of a machine, like a cut, is silent.
 */
export class SimNetwork {
  readonly #time: VirtualTime;
  readonly #random: SimRandom;
  readonly #endpoints = new Map<PeerId, Endpoint>();
  readonly #cut = new Set<number>();
  /** Bytes a millisecond of links that are slow. */
  readonly #slow = new Map<number, number>();
  readonly #lastArrival = new Map<number, number>();
  /** For each node, the ids that it knows to have been issued and removed. */
  readonly #removed = new Map<PeerId, (peer: PeerId) => boolean>();
  /** Removed nodes that keep dialling and are rejected each time. */
  readonly #unreachable = new Set<number>();
  readonly #onSend: (message: Message) => void;
  readonly #count: (what: DeliveryFault) => void;
  /** By link: the newest message that has arrived. */
  readonly #latest = new Map<number, number>();
  #sent = 0;
  readonly #clean: NetworkProfile;
  #profile: NetworkProfile;
  #areFaultsStopped = false;
  #lives = 0;

  constructor(options: {
    readonly time: VirtualTime;
    readonly random: SimRandom;
    readonly profile: NetworkProfile;
    /** Sees every Raft message at the moment it leaves its sender. */
    readonly onSend: (message: Message) => void;
    readonly count: (what: DeliveryFault) => void;
  }) {
    this.#time = options.time;
    this.#random = options.random;
    this.#profile = options.profile;
    this.#clean = { ...options.profile, dropChance: 0, duplicateChance: 0, spikeChance: 0 };
    this.#onSend = options.onSend;
    this.#count = options.count;
  }

  /** The transport of one life of a node's process; without an identity it is never refused. */
  open(
    self: PeerId,
    process: SimProcess,
    { identity = null, clock = null }: Partial<Pick<Endpoint, "identity" | "clock">> = {},
  ): Transport {
    this.#removed.delete(self);
    return {
      start: (onEvent) => this.#attach(self, { process, identity, clock, onEvent }),
      setPeers: (peers, nextPeerId) => {
        const known = new Set([self, ...peers.map(({ peerId }) => peerId)]);
        this.#removed.set(self, (peer) => peer < nextPeerId && !known.has(peer));
        for (const other of this.#endpoints.keys()) this.#reject(self, other);
      },
      send: (messages) => {
        for (const message of messages) {
          // A process may die between two of them.
          process.portCalled();
          this.#onSend(message);
          this.#carry(message);
        }
      },
      stop: () => this.detach(self, "process"),
    };
  }

  /** A process or its whole machine has died. Peers notice only the former. */
  detach(peer: PeerId, what: "process" | "machine"): void {
    const life = this.#endpoints.get(peer)?.life;
    if (!this.#endpoints.delete(peer) || life === undefined || what === "machine") return;
    for (const other of this.#endpoints.keys()) {
      this.#notify({ from: peer, to: other }, (receiver) => {
        if (receiver.open.get(peer) === life) close(receiver, peer);
      });
      this.#redial(other, peer, REDIALS_MAX);
    }
  }

  cut(from: PeerId, to: PeerId): void {
    this.#cut.add(linkKey(from, to));
  }

  slow(from: PeerId, to: PeerId, bytesPerMilli: number): void {
    this.#slow.set(linkKey(from, to), bytesPerMilli);
  }

  heal(): void {
    this.#cut.clear();
    // Packets that were queued on a slow link no longer delay others.
    if (this.#slow.size > 0) this.#lastArrival.clear();
    this.#slow.clear();
  }

  /** Stops losses, duplicates and latency spikes, leaving only delay. */
  stopFaults(): void {
    this.heal();
    this.#areFaultsStopped = true;
    this.#profile = this.#clean;
  }

  isCut(from: PeerId, to: PeerId): boolean {
    return this.#cut.size > 0 && this.#cut.has(linkKey(from, to));
  }

  /** One packet that is not Raft's: it arrives late or never, and at most once. */
  packet(from: PeerId, to: PeerId, arrive: () => void): void {
    if (this.#random.chance(this.#profile.dropChance)) return;
    this.#time.after(this.#delayMillis(), () => {
      if (!this.isCut(from, to)) arrive();
    });
  }

  /**
   * One chunk of a transfer outside the Raft stream: `arrive` runs at the receiver, or `fail` later
   * at the sender. Both processes must still be in their current lives.
   */
  chunk(from: PeerId, to: PeerId, then: { arrive: () => void; fail: () => void }): void {
    const [sender, receiver] = [this.#endpoints.get(from), this.#endpoints.get(to)];
    const isLost = this.#random.chance(this.#profile.dropChance);
    this.#time.after(this.#delayMillis(), () => {
      if (sender === undefined || this.#endpoints.get(from) !== sender) return;
      const isSame = receiver !== undefined && this.#endpoints.get(to) === receiver;
      const isOpen = isSame && !this.isCut(from, to) && this.#isAccepted(from, to);
      const fail = (): void => this.#at(from, sender, then.fail);
      if (isOpen && !isLost) this.#hand(to, receiver, { arrive: then.arrive, fail });
      else this.#time.after(CHUNK_TIMEOUT_MILLIS, fail);
    });
  }

  /** A receiver that is frozen, or dies with it in hand, breaks the connection once it is dead. */
  #hand(to: PeerId, receiver: Endpoint, then: { arrive: () => void; fail: () => void }): void {
    let hasArrived = false;
    receiver.process.run(() => {
      then.arrive();
      hasArrived = true;
    });
    const poll = (): void => {
      if (hasArrived) return;
      if (this.#endpoints.get(to) === receiver) this.#time.after(CHUNK_TIMEOUT_MILLIS, poll);
      else then.fail();
    };
    poll();
  }

  /** The response to a transfer: `heard` runs at the waiting process, if it is still alive. */
  reply(from: PeerId, to: PeerId, heard: (isWell: boolean) => void): void {
    const receiver = this.#endpoints.get(to);
    const isLost = this.#random.chance(this.#profile.dropChance) || this.isCut(from, to);
    const delay = this.#delayMillis() + (isLost ? CHUNK_TIMEOUT_MILLIS : 0);
    this.#time.after(delay, () => this.#at(to, receiver, () => heard(!isLost)));
  }

  #at(peer: PeerId, endpoint: Endpoint | undefined, turn: () => void): void {
    if (endpoint !== undefined && this.#endpoints.get(peer) === endpoint) {
      endpoint.process.run(turn);
    }
  }

  #attach(self: PeerId, endpoint: Omit<Endpoint, "life" | "open">): void {
    this.#lives += 1;
    this.#endpoints.set(self, { ...endpoint, life: this.#lives, open: new Map() });
    for (const other of this.#endpoints.keys()) {
      if (other === self) continue;
      this.#notify({ from: self, to: other }, (receiver) => this.#connect(receiver, self));
      this.#notify({ from: other, to: self }, (receiver) => this.#connect(receiver, other));
      this.#reject(other, self);
    }
  }

  #carry(message: Message): void {
    const { from, to } = message;
    const [sender, receiver] = [this.#endpoints.get(from), this.#endpoints.get(to)];
    if (sender === undefined || receiver === undefined || this.isCut(from, to)) return;
    const { dropChance, duplicateChance, copiesMax, copyMillisMax } = this.#profile;
    if (this.#random.chance(dropChance)) return;
    const order = ++this.#sent;
    const clockAt = sender.clock?.now() ?? (0 as UnixMillis);
    const deliver = (isCopy: boolean): void => {
      const isStale = (this.#endpoints.get(from)?.life ?? sender.life) !== sender.life;
      if (isStale || this.#endpoints.get(to) !== receiver || this.isCut(from, to)) return;
      if ((isCopy && this.#areFaultsStopped) || !this.#isAccepted(from, to)) return;
      this.#noteArrival(linkKey(from, to), order, isCopy);
      receiver.process.arrive(() => {
        // No stream could be opened while the link was cut.
        this.#connect(receiver, from);
        receiver.onEvent({ kind: "message", message, clockAt });
      });
    };
    this.#time.after(this.#arrivalMillis(message), () => deliver(false));
    if (!this.#random.chance(duplicateChance)) return;
    for (let copies = 1 + this.#random.below(copiesMax); copies > 0; copies--) {
      this.#time.after(this.#random.between(0, copyMillisMax), () => deliver(true));
    }
  }

  #noteArrival(link: number, order: number, isCopy: boolean): void {
    const latest = this.#latest.get(link) ?? 0;
    if (isCopy) this.#count("doubled");
    else if (order < latest) this.#count("overtaken");
    this.#latest.set(link, Math.max(latest, order));
  }

  /** Both ends must know each other's store, or not know the peer at all yet. */
  #isAccepted(from: PeerId, to: PeerId): boolean {
    if (this.#hasRemoved(from, to) || this.#hasRemoved(to, from)) return false;
    return this.#isKnown(from, to) && this.#isKnown(to, from);
  }

  /** Whether `by` takes the store behind `peer` for that peer. */
  #isKnown(peer: PeerId, by: PeerId): boolean {
    const identity = this.#endpoints.get(peer)?.identity;
    const knowing = this.#endpoints.get(by)?.identity;
    if (!identity || !knowing) return true;
    return knowing.accepts(peer, identity.store);
  }

  #hasRemoved(by: PeerId, peer: PeerId): boolean {
    return this.#removed.get(by)?.(peer) ?? false;
  }

  /** A removed node that does not know it keeps dialling and is rejected, while both are alive. */
  #reject(by: PeerId, peer: PeerId): void {
    const dials = (): boolean => this.#hasRemoved(by, peer) && !this.#hasRemoved(peer, by);
    const link = linkKey(by, peer);
    if (!dials() || this.#unreachable.has(link)) return;
    this.#unreachable.add(link);
    this.#time.after(REDIAL_MILLIS, () => {
      this.#unreachable.delete(link);
      const dialer = this.#endpoints.get(peer);
      if (dialer === undefined || !this.#endpoints.has(by) || !dials()) return;
      // A node ignores membership claims from a peer that it does not know.
      if (!this.isCut(by, peer) && !this.isCut(peer, by) && this.#isKnown(by, peer)) {
        const event = { kind: "removed-by", peer: by, detail: `peer ${peer} was removed` } as const;
        dialer.process.run(() => dialer.onEvent(event));
      }
      this.#reject(by, peer);
    });
  }

  #redial(from: PeerId, to: PeerId, left: number): void {
    const dialer = this.#endpoints.get(from);
    if (dialer === undefined || left === 0) return;
    this.#time.after(this.#delayMillis() + (left === REDIALS_MAX ? 0 : REDIAL_MILLIS), () => {
      if (this.#endpoints.get(from) !== dialer || this.#endpoints.has(to)) return;
      if (!this.isCut(from, to) && !this.isCut(to, from)) {
        dialer.process.run(() => {
          close(dialer, to);
          dialer.onEvent({ kind: "peer-down", peer: to });
        });
      }
      this.#redial(from, to, left - 1);
    });
  }

  #notify(link: Link, turn: (receiver: Endpoint) => void): void {
    const receiver = this.#endpoints.get(link.to);
    if (receiver === undefined || this.isCut(link.from, link.to)) return;
    this.#time.after(this.#delayMillis(), () => {
      if (this.#endpoints.get(link.to) !== receiver) return;
      receiver.process.run(() => turn(receiver));
    });
  }

  /** A stream to the life that `peer` has now; one to an earlier life closes first. */
  #connect(receiver: Endpoint, peer: PeerId): void {
    const life = this.#endpoints.get(peer)?.life;
    if (life === undefined || receiver.open.get(peer) === life) return;
    close(receiver, peer);
    receiver.open.set(peer, life);
    receiver.onEvent({ kind: "peer-opened", peer });
  }

  #arrivalMillis(message: Message): number {
    const key = linkKey(message.from, message.to);
    const delay = this.#delayMillis();
    const bytesPerMilli = this.#slow.get(key);
    if (this.#profile.reorders && bytesPerMilli === undefined) return delay;
    const onTheWire = bytesPerMilli === undefined ? 0 : messageBytes(message) / bytesPerMilli;
    const last = this.#lastArrival.get(key) ?? 0;
    const at = Math.max(this.#time.now + delay, last) + onTheWire;
    this.#lastArrival.set(key, at);
    return at - this.#time.now;
  }

  #delayMillis(): number {
    const { delayMillisMin, delayMillisMax, spikeChance, spikeMillisMax } = this.#profile;
    const isSpike = this.#random.chance(spikeChance);
    return this.#random.between(delayMillisMin, isSpike ? spikeMillisMax : delayMillisMax);
  }
}

function close({ open, onEvent }: Endpoint, peer: PeerId): void {
  if (open.delete(peer)) onEvent({ kind: "peer-closed", peer });
}

const CHUNK_TIMEOUT_MILLIS = 500;
const PEERS_MAX = 1024;

const linkKey = (from: PeerId, to: PeerId): number => from * PEERS_MAX + to;

function messageBytes(message: Message): number {
  if (message.kind !== "append") return MESSAGE_BYTES;
  return message.entries.reduce((bytes, { data }) => bytes + data.length, MESSAGE_BYTES);
}
