import type { SecureContext } from "node:tls";
import type { Ports } from "../platform/ports.ts";
import type { PeerAddress, Successor, TransportEvent } from "../platform/transport.ts";
import type { Message } from "../raft/types.ts";
import type { AcceptedStream } from "./accepted-stream.ts";
import { DialledStream, type StreamEnd } from "./dialled-stream.ts";
import type { DivergedServers } from "./diverged-servers.ts";
import { encodeBatch, FRAME_BYTES_MAX, type Hello } from "./frame-codec.ts";
import { redialDelayMillis } from "./redial.ts";
import { SendQueue } from "./send-queue.ts";

/** A stream that lasted this long resets the redial backoff. */
const SETTLED_MILLIS = 1000;
const RETIRED_LIVES_MAX = 64;
/** How long a commit notification waits for the next append, which a busy client sends in time. */
const COMMIT_UPDATE_WAIT_MILLIS = 2;

/** What every link of one transport shares. */
export type LinkWorld = Ports & {
  readonly secureContext: SecureContext;
  readonly membersAt: readonly string[];
  readonly diverged: DivergedServers;
  readonly onSuccessor: (successor: Successor) => void;
  readonly emit: (event: TransportEvent) => void;
};

/**
 * The connection state for one peer: the outgoing stream that we dial, the incoming stream that the
 * peer dials, and the send queue. All three belong to one `life` (process incarnation) of the peer,
 * and are discarded when a new one appears.
 */
export class PeerLink {
  readonly peer: PeerAddress;
  readonly #hello: Hello;
  readonly #world: LinkWorld;
  readonly #queue = new SendQueue();
  /** The peer's last known address, which may be newer than the one in the table. */
  #address: string;
  /** Failed dials before first contact with the peer; each one tries the next address. */
  #searches = 0;
  /** The dial in progress, or the open stream. */
  #dialled: DialledStream | null = null;
  #canSend = false;
  #isTried = false;
  #accepted: AcceptedStream | null = null;
  /** The `life` seen most recently, and its value when the last dial began. */
  #life: number | null = null;
  #lifeAtDial: number | null = null;
  /** Superseded `life` values, whose late streams are rejected (contract 4). */
  #retiredLives = new Set<number>();
  #redials = 0;
  #cancelRedial: (() => void) | null = null;
  #cancelSettled: () => void = () => {};
  #isNextTurnDue = false;
  #cancelCommitUpdate: (() => void) | null = null;
  /** The address of the last dial. */
  #dialAddress = "";
  /** The last warning logged for each address since the peer was reached. */
  readonly #failures = new Map<string, string>();
  #isClosed = false;

  constructor(peer: PeerAddress, hello: Hello, world: LinkWorld) {
    this.peer = peer;
    this.#address = peer.address;
    this.#hello = hello;
    this.#world = world;
    this.#dial();
  }

  get address(): string {
    return this.#address;
  }

  get canSend(): boolean {
    return this.#canSend;
  }

  /** A dial of the peer's current address has been answered, or has failed. */
  get isTried(): boolean {
    return this.#isTried || this.#canSend;
  }

  /** Some stream, to or from the peer, is open. */
  get isOpen(): boolean {
    return this.#canSend || this.#accepted !== null;
  }

  /** Queues a message for the next `flush`. Drops it if no stream is open or the queue is full. */
  queue(message: Message): void {
    if (this.isOpen && !this.#isClosed) this.#queue.push(message);
  }

  /** Sends the queue. A commit notification is delayed, because the next append supersedes it. */
  flush(): void {
    if (this.#queue.isEmpty || this.#isNextTurnDue) return;
    if (this.#queue.hasOnlyCommitUpdates) this.#flushLater();
    else this.#flushFrame();
  }

  /** Accepts a stream from the peer, replacing any earlier one. False for a superseded `life`. */
  accept(stream: AcceptedStream, hello: Hello): boolean {
    const isMet = this.#meet(hello.life);
    // Applies to a rejected `life` too: if no other process is there, a dial proves it is current.
    if (isMet || !this.isOpen) this.#redialAt(hello.address);
    if (!isMet) return false;
    const previous = this.#accepted;
    this.#change(() => {
      this.#accepted = stream;
    });
    previous?.close();
    // The peer is alive, so whatever made it unreachable has probably ended.
    if (!this.#canSend) this.#redialNow();
    return true;
  }

  /**
   * Sets the address from the table. A connected peer's own address wins: the table may be stale.
   */
  follow(address: string): void {
    if (this.#accepted === null) this.#redialAt(address);
  }

  /** Whether this `life` was superseded by a newer process of the same peer. */
  isRetired(life: number): boolean {
    return this.#retiredLives.has(life);
  }

  isCurrent(stream: AcceptedStream): boolean {
    return this.#accepted === stream;
  }

  onAcceptedEnd(stream: AcceptedStream): void {
    if (!this.isCurrent(stream)) return;
    this.#change(() => {
      this.#accepted = null;
    });
  }

  /** Closes without emitting an event. */
  close(): void {
    this.#isClosed = true;
    this.#cancelRedial?.();
    this.#cancelRedial = null;
    this.#cancelCommitUpdate?.();
    this.#dropOpenStreams();
    this.#dialled?.close();
    this.#dialled = null;
    this.#queue.clear();
  }

  #redialAt(address: string): void {
    this.#address = address;
    if (this.#canSend || address === this.#dialAddress) return;
    // Do not wait for a dial to an address that the peer has left.
    this.#dialled?.close();
    this.#dialled = null;
    this.#isTried = false;
    this.#redials = 0;
    this.#redialLater();
  }

  #dial(): void {
    if (this.#isClosed) return;
    this.#dialAddress = this.#nextAddress();
    this.#lifeAtDial = this.#life;
    const stream = new DialledStream({
      peer: { ...this.peer, address: this.#dialAddress },
      hello: this.#hello,
      secureContext: this.#world.secureContext,
      timers: this.#world.timers,
      owner: {
        onHello: (hello) => this.#onHello(stream, hello),
        onDrain: () => this.#flushFrame(),
        onEnd: (end) => this.#onDialledEnd(end),
      },
    });
    this.#dialled = stream;
  }

  /** TLS verifies that the listener is the peer. */
  #nextAddress(): string {
    if (this.#life !== null) return this.#address;
    const addresses = [this.#address, ...this.#world.membersAt];
    const address = addresses[this.#searches % addresses.length] ?? this.#address;
    this.#searches += 1;
    return address;
  }

  /**
   * TLS has verified the listener's node name; the hello identifies its cluster, store and life.
   */
  #onHello(stream: DialledStream, hello: Hello): void {
    if (stream !== this.#dialled || this.#canSend) return;
    const { peerId, storeId } = this.peer;
    const isPeer = hello.from === peerId && hello.to === this.#hello.from;
    if (!isPeer || hello.storeId !== storeId || hello.clusterId !== this.#hello.clusterId) {
      stream.close();
      this.#onDialledEnd({ kind: "failed", detail: "wrong cluster, peer or data directory" });
      return;
    }
    // The process that answers a dial has outlived any process seen before the dial. A late hello
    // from a dead process must not lock out its successor.
    const isLatest = this.#lifeAtDial === this.#life && this.#accepted === null;
    if (isLatest) this.#retiredLives.delete(hello.life);
    if (!this.#meet(hello.life)) {
      stream.close();
      this.#onDialledEnd({
        kind: "failed",
        detail: "the process has been replaced by a newer one",
      });
      return;
    }
    this.#failures.clear();
    this.#cancelSettled = this.#world.timers.after(SETTLED_MILLIS, () => {
      this.#redials = 0;
    });
    this.#change(() => {
      this.#canSend = true;
    });
    this.#flushFrame();
  }

  #onDialledEnd(end: StreamEnd): void {
    this.#dialled = null;
    this.#isTried = true;
    this.#cancelSettled();
    this.#change(() => {
      this.#canSend = false;
    });
    if (end.kind !== "refused") this.#noteFailure(end.detail);
    if (end.kind === "wrong-store") {
      const peer = { ...this.peer, address: this.#dialAddress };
      this.#world.diverged.note(peer);
      const ageMillis = end.recoveryAgeMillis;
      if (ageMillis !== undefined) this.#world.onSuccessor({ ...peer, ageMillis });
    }
    if (end.kind === "removed") {
      this.#world.emit({ kind: "removed-by", peer: this.peer.peerId, detail: end.detail });
    }
    const isDown = end.kind === "refused" && !this.isOpen;
    if (isDown) this.#world.emit({ kind: "peer-down", peer: this.peer.peerId });
    this.#redialLater();
  }

  #redialLater(): void {
    if (this.#isClosed || this.#dialled !== null || this.#cancelRedial !== null) return;
    const delayMillis = redialDelayMillis(this.#redials, this.#world.random);
    this.#redials += 1;
    this.#cancelRedial = this.#world.timers.after(delayMillis, () => {
      this.#cancelRedial = null;
      this.#dial();
    });
  }

  #redialNow(): void {
    if (this.#cancelRedial === null) return;
    this.#cancelRedial();
    this.#cancelRedial = null;
    this.#dial();
  }

  /** Contract 4: messages queued by or for a previous process of the peer are never delivered. */
  #meet(life: number): boolean {
    if (this.#retiredLives.has(life)) return false;
    if (this.#life === life) return true;
    if (this.#life !== null) this.#retire(this.#life);
    this.#life = life;
    return true;
  }

  #retire(life: number): void {
    this.#retiredLives.add(life);
    for (const oldest of this.#retiredLives) {
      if (this.#retiredLives.size <= RETIRED_LIVES_MAX) break;
      this.#retiredLives.delete(oldest);
    }
    this.#change(() => this.#dropOpenStreams());
    this.#redialLater();
  }

  /** A dial in progress continues; its hello will identify the process that it reached. */
  #dropOpenStreams(): void {
    if (this.#canSend) {
      this.#dialled?.close();
      this.#dialled = null;
      this.#canSend = false;
      this.#cancelSettled();
    }
    const accepted = this.#accepted;
    this.#accepted = null;
    accepted?.close();
  }

  /** Applies a change to the streams, and reports when the first opens or the last closes. */
  #change(change: () => void): void {
    const before = this.isOpen;
    change();
    if (before === this.isOpen) return;
    if (!this.isOpen) this.#queue.clear();
    const kind = this.isOpen ? "peer-opened" : "peer-closed";
    this.#world.emit({ kind, peer: this.peer.peerId });
  }

  #flushLater(): void {
    if (this.#cancelCommitUpdate !== null || !this.#canSend) return;
    this.#cancelCommitUpdate = this.#world.timers.after(COMMIT_UPDATE_WAIT_MILLIS, () =>
      this.#flushFrame(),
    );
  }

  /** One frame per turn, so that megabytes for a lagging peer do not delay other work. */
  #flushFrame(): void {
    this.#cancelCommitUpdate?.();
    this.#cancelCommitUpdate = null;
    if (!this.#canSend || !this.#dialled?.hasCapacity || this.#queue.isEmpty) return;
    const frame = encodeBatch(this.#queue.takeBatch(), this.#world.clock.now());
    if (frame.length <= FRAME_BYTES_MAX) this.#dialled.write(frame);
    else {
      this.#world.logger.log("error", "a Raft message is too large to send", {
        peer: this.peer.nodeId,
        bytes: frame.length,
      });
    }
    if (!this.#queue.isEmpty) this.#flushNextTurn();
  }

  #flushNextTurn(): void {
    if (this.#isNextTurnDue) return;
    this.#isNextTurnDue = true;
    this.#world.timers.soon(() => {
      this.#isNextTurnDue = false;
      this.#flushFrame();
    });
  }

  /** Logs once per address and reason, not on every redial. */
  #noteFailure(detail: string): void {
    const address = this.#dialAddress;
    if (this.#failures.get(address) === detail) return;
    this.#failures.set(address, detail);
    this.#world.logger.log("warn", "no Raft stream to a peer; retrying", {
      peer: this.peer.nodeId,
      address,
      detail,
    });
  }
}
