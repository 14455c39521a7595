import type { SecureContext } from "node:tls";
import type { Clock } from "../../platform/clock.ts";
import type { SnapshotMessage } from "../../platform/snapshot-link.ts";
import type { SnapshotStore } from "../../platform/snapshot-store.ts";
import type { Timers } from "../../platform/timers.ts";
import type { PeerAddress } from "../../platform/transport.ts";
import { dialPeer } from "../dial-peer.ts";
import type { Hello } from "../frame-codec.ts";
import { FrameSocket, PING, SNAPSHOT_PROTOCOL } from "../frame-socket.ts";
import type { Pace } from "../pace.ts";
import { decodeAck, encodeChunk, encodeStart, type SnapshotAck } from "./snapshot-frames.ts";

/** Limit on unacknowledged bytes. Enough for 80 MB/s with 50 ms of latency. */
export const WINDOW_BYTES = 4 * 1024 * 1024;
/** Ping the receiver after this much silence; it may be busy hashing. */
const PING_MILLIS = 5_000;
/** The ping queues behind the data sent before it. */
const PING_TIMEOUT_MILLIS = 10_000;

export type OutgoingOptions = {
  readonly peer: PeerAddress;
  readonly hello: Hello;
  readonly message: SnapshotMessage;
  readonly secureContext: SecureContext;
  readonly timers: Timers;
  readonly clock: Clock;
  readonly store: SnapshotStore;
  readonly chunkBytes: number;
  readonly pace: Pace;
  /** Called once, unless `close` was called: null if delivered and verified, else the reason. */
  readonly onEnd: (failure: string | null) => void;
};

/** One attempt to send a snapshot to a peer, on a dedicated connection. */
export class OutgoingSnapshot {
  readonly #options: OutgoingOptions;
  readonly #frames: FrameSocket;
  #cancelTimeout: () => void = () => {};
  #hasStarted = false;
  /** Null until the receiver has reported the start offset. */
  #next: number | null = null;
  #acked = 0;
  #isReading = false;
  #hasEnded = false;

  constructor(options: OutgoingOptions) {
    const { peer, hello, message, secureContext } = options;
    this.#options = options;
    const socket = dialPeer(peer, SNAPSHOT_PROTOCOL, secureContext);
    this.#frames = new FrameSocket(socket, {
      onFrame: (frame) => this.#onFrame(frame),
      onTooLong: () => this.#end("the receiver's response is malformed"),
      onDrain: () => {},
      onEnd: (error) => this.#end(error?.message ?? "the receiver closed the connection"),
    });
    socket.once("secureConnect", () => {
      this.#hasStarted = true;
      const isSupported = socket.alpnProtocol === SNAPSHOT_PROTOCOL;
      if (isSupported) this.#frames.write(encodeStart(hello, message));
      else this.#end(`it does not support ${SNAPSHOT_PROTOCOL}: upgrade it`);
    });
    this.#awaitSign();
  }

  /** Closes without calling `onEnd`. */
  close(): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#cancelTimeout();
    this.#frames.close();
  }

  #onFrame(bytes: Buffer): void {
    if (this.#hasEnded) return;
    this.#awaitSign();
    if (bytes.length === 0) return;
    const ack = decodeAck(bytes);
    const { snapshot } = this.#options.message;
    if (ack === null || ack.offset > snapshot.bytes) {
      this.#end("the receiver's response is malformed");
      return;
    }
    if (ack.refusal !== "") this.#end(ack.refusal);
    else if (this.#next === null) this.#begin(ack);
    else this.#acked = Math.max(this.#acked, ack.offset);
    if (ack.verified) this.#end(null);
    else this.#pump();
  }

  /** TLS has verified the receiver's node name; the hello identifies its cluster and store. */
  #begin(ack: SnapshotAck): void {
    const { peer, hello } = this.#options;
    const there = ack.hello;
    const isPeer = there?.from === peer.peerId && there.storeId === peer.storeId;
    if (!isPeer || there.clusterId !== hello.clusterId) {
      this.#end("wrong cluster, peer or data directory");
      return;
    }
    this.#next = ack.offset;
    this.#acked = ack.offset;
  }

  #pump(): void {
    const { message, chunkBytes, pace, clock, timers } = this.#options;
    const next = this.#next;
    if (this.#hasEnded || this.#isReading || next === null) return;
    const bytes = Math.min(chunkBytes, message.snapshot.bytes - next);
    const isWindowFull = next > this.#acked && next + bytes - this.#acked > WINDOW_BYTES;
    if (bytes === 0 || isWindowFull) return;
    this.#isReading = true;
    const waitMillis = pace.take(bytes, clock.monotonicMillis());
    if (waitMillis < 1) this.#read(next);
    else timers.after(waitMillis, () => this.#read(next));
  }

  #read(offset: number): void {
    const { store, message, chunkBytes } = this.#options;
    if (this.#hasEnded) return;
    store.readChunk(message.snapshot, offset, chunkBytes, (read) => {
      this.#isReading = false;
      if (this.#hasEnded) return;
      if (!read.ok) this.#end(read.error.detail);
      else this.#write(offset, read.value);
    });
  }

  #write(offset: number, data: Uint8Array): void {
    this.#frames.write(encodeChunk(offset, data));
    this.#next = offset + data.length;
    this.#pump();
  }

  /** Any reply proves that the receiver is alive, however slow its disk is. */
  #awaitSign(): void {
    const { timers } = this.#options;
    this.#cancelTimeout();
    this.#cancelTimeout = timers.after(PING_MILLIS, () => {
      if (this.#hasStarted) this.#frames.write(PING);
      this.#cancelTimeout = timers.after(PING_TIMEOUT_MILLIS, () => {
        this.#end("the receiver is not responding");
      });
    });
  }

  #end(failure: string | null): void {
    if (this.#hasEnded) return;
    this.close();
    this.#options.onEnd(failure);
  }
}
