import type { TLSSocket } from "node:tls";
import type { Result } from "../../lib/result.ts";
import type { StorageError } from "../../platform/log-store.ts";
import type { SnapshotMessage } from "../../platform/snapshot-link.ts";
import type { SnapshotStore } from "../../platform/snapshot-store.ts";
import type { Timers } from "../../platform/timers.ts";
import type { Hello } from "../frame-codec.ts";
import { FrameSocket, PING } from "../frame-socket.ts";
import type { HandshakeError } from "../handshake.ts";
import { WINDOW_BYTES } from "./outgoing-snapshot.ts";
import { decodeSnapshotFrame, encodeAck, type SnapshotFrame } from "./snapshot-frames.ts";

/** Timeout for the first frame of a caller whose certificate is already verified as a node's. */
const START_TIMEOUT_MILLIS = 5000;
/** The sender pings more often than this, so this much silence means that it is gone. */
const SILENT_MILLIS_MAX = 30_000;
/**
 * Delay before reporting a full disk. The sender retries a second later, and the messages that both
 * nodes log on each attempt would fill the remaining space.
 */
const FULL_REJECTS_MILLIS = 10_000;

type Chunk = Extract<SnapshotFrame, { kind: "chunk" }>;

export type IncomingOwner = {
  /** Admits the peer and returns our hello, or gives the reason for rejecting it. */
  readonly onStart: (hello: Hello) => Result<Hello, HandshakeError>;
  /** The snapshot is in the store, complete and verified. */
  readonly onArrived: (message: SnapshotMessage) => void;
  readonly onRejected: (detail: string) => void;
  /** After a failed sync, the state of everything on the disk is unknown. */
  readonly onDiskFailed: (error: StorageError) => void;
  /** Exactly once, also after `close`. */
  readonly onEnd: () => void;
};

/** Receives a snapshot into this node's store, acknowledging each chunk once it is stored. */
export class IncomingSnapshot {
  readonly #frames: FrameSocket;
  readonly #store: SnapshotStore;
  readonly #owner: IncomingOwner;
  readonly #timers: Timers;
  /** Times the start frame first, and inactivity after that. */
  #cancelTimeout: () => void;
  #cancelRejection: () => void = () => {};
  #message: SnapshotMessage | null = null;
  /** Data received but not yet passed to the store. */
  #waiting: Chunk[] = [];
  #isStoring = true;
  /** The offset of the next expected chunk, and the offset up to which the store is complete. */
  #expected = 0;
  #kept = 0;
  #hasEnded = false;

  constructor(options: {
    readonly socket: TLSSocket;
    readonly store: SnapshotStore;
    readonly timers: Timers;
    readonly owner: IncomingOwner;
  }) {
    this.#store = options.store;
    this.#owner = options.owner;
    this.#timers = options.timers;
    this.#cancelTimeout = options.timers.after(START_TIMEOUT_MILLIS, () => {
      this.#reject("timed out waiting for the start frame");
    });
    this.#frames = new FrameSocket(options.socket, {
      onFrame: (frame) => this.#onFrame(frame),
      onTooLong: () => this.#reject("the frame exceeds the size limit"),
      onDrain: () => {},
      onEnd: () => this.#end(),
    });
  }

  /** The data received so far stays in the store. */
  close(why: string): void {
    if (this.#end()) this.#frames.closeWith(encodeAck({ refusal: why }), this.#timers);
  }

  #onFrame(bytes: Buffer): void {
    if (this.#message !== null) this.#awaitSign();
    if (this.#message !== null && bytes.length === 0) {
      if (this.#frames.isIdle) this.#frames.write(PING);
      return;
    }
    const frame = decodeSnapshotFrame(bytes);
    if (!frame.ok) this.#reject(frame.error);
    else if (frame.value.kind === "chunk") this.#onChunk(frame.value);
    else if (this.#message === null) this.#onStart(frame.value.hello, frame.value.message);
    else this.#reject("a second start frame");
  }

  #awaitSign(): void {
    this.#cancelTimeout();
    this.#cancelTimeout = this.#timers.after(SILENT_MILLIS_MAX, () => {
      this.close("the sender is not responding");
    });
  }

  #onStart(hello: Hello, message: SnapshotMessage): void {
    const answer = this.#owner.onStart(hello);
    if (!answer.ok) {
      this.#reject(`${answer.error.kind}: ${answer.error.detail}`);
      return;
    }
    this.#message = message;
    this.#awaitSign();
    this.#store.received(message.snapshot, (received) => {
      if (!received.ok) return this.#rejectFor(received.error);
      if (this.#hasEnded) return;
      this.#expected = received.value;
      this.#kept = received.value;
      this.#isStoring = false;
      this.#frames.write(encodeAck({ hello: answer.value, offset: this.#kept }));
      this.#advance();
    });
  }

  /** The sender knows the start offset and the window, so this is a protocol violation. */
  #onChunk(chunk: Chunk): void {
    const end = chunk.offset + chunk.data.length;
    const isNext = chunk.offset === this.#expected && end <= (this.#message?.snapshot.bytes ?? 0);
    if (!isNext || end - this.#kept > WINDOW_BYTES + chunk.data.length) {
      this.#reject("an unexpected chunk");
      return;
    }
    this.#expected = end;
    this.#waiting.push(chunk);
    this.#advance();
  }

  #advance(): void {
    const message = this.#message;
    if (this.#hasEnded || this.#isStoring || message === null) return;
    const chunk = this.#waiting.shift();
    if (chunk !== undefined) this.#keep(message, chunk);
    else if (this.#kept === message.snapshot.bytes) this.#verify(message);
  }

  #keep(message: SnapshotMessage, { offset, data }: Chunk): void {
    this.#isStoring = true;
    this.#store.receive(message.snapshot, offset, data, (kept) => {
      if (!kept.ok) return this.#rejectFor(kept.error);
      if (this.#hasEnded) return;
      this.#isStoring = false;
      this.#kept = offset + data.length;
      this.#frames.write(encodeAck({ offset: this.#kept }));
      this.#advance();
    });
  }

  #verify(message: SnapshotMessage): void {
    this.#isStoring = true;
    this.#store.verify(message.snapshot, (verified) => {
      if (!verified.ok) {
        this.#rejectFor(verified.error);
        return;
      }
      if (!this.#end()) return;
      const ack = encodeAck({ offset: this.#kept, verified: true });
      this.#frames.closeWith(ack, this.#timers);
      this.#owner.onArrived(message);
    });
  }

  /** Nothing more is stored meanwhile. A disk failure is reported even if the sender is gone. */
  #rejectFor(error: StorageError): void {
    const { kind, detail } = error;
    if (kind === "full" && !this.#hasEnded) {
      this.#cancelRejection = this.#timers.after(FULL_REJECTS_MILLIS, () => this.#reject(detail));
      return;
    }
    this.#reject(detail);
    if (kind === "io") this.#owner.onDiskFailed(error);
  }

  #reject(why: string): void {
    if (this.#hasEnded) return;
    this.#owner.onRejected(why);
    this.close(why);
  }

  #end(): boolean {
    if (this.#hasEnded) return false;
    this.#hasEnded = true;
    this.#waiting = [];
    this.#cancelTimeout();
    this.#cancelRejection();
    this.#owner.onEnd();
    return true;
  }
}
