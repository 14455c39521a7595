import type { TLSSocket } from "node:tls";
import type { Result } from "../lib/result.ts";
import { pollDelayMillis } from "../lib/time/poll-delay.ts";
import type { UnixMillis } from "../model/ids.ts";
import type { Clock } from "../platform/clock.ts";
import type { Timers } from "../platform/timers.ts";
import type { Message } from "../raft/types.ts";
import {
  decodeFrame,
  encodeHello,
  encodeRejection,
  type Frame,
  type Hello,
  type Rejection,
} from "./frame-codec.ts";
import { FrameSocket, PING } from "./frame-socket.ts";
import type { HandshakeError } from "./handshake.ts";

/** Timeout for the hello of a caller whose certificate is already verified as a node's. */
const HELLO_TIMEOUT_MILLIS = 5000;
/** The dialler pings twice as often and detects a partition itself; this timeout only cleans up. */
const SILENT_SECONDS_MAX = 10;

type Ports = { readonly timers: Timers; readonly clock: Clock };

export type AcceptedStreamOwner = {
  /** Admits the peer and returns our hello, or gives the reason for rejecting it. */
  readonly onHello: (hello: Hello) => Result<Hello, HandshakeError>;
  readonly onMessage: (message: Message, clockAt: UnixMillis) => void;
  /** Reports an invalid frame or message; at most once per stream. */
  readonly onRejected: (detail: string) => void;
  /** Exactly once, also after `close`. */
  readonly onEnd: () => void;
};

/** A stream that a peer dialled: its hello, then its batches. We answer with our hello, then pongs. */
export class AcceptedStream {
  readonly #frames: FrameSocket;
  readonly #timers: Timers;
  readonly #clock: Clock;
  readonly #owner: AcceptedStreamOwner;
  /** Times the hello first, and inactivity after that. */
  #cancelTimeout: () => void;
  #silentSeconds = 0;
  #hello: Hello | null = null;
  #hasRejected = false;
  #hasEnded = false;

  constructor(socket: TLSSocket, { timers, clock }: Ports, owner: AcceptedStreamOwner) {
    this.#timers = timers;
    this.#clock = clock;
    this.#owner = owner;
    this.#cancelTimeout = timers.after(HELLO_TIMEOUT_MILLIS, () => {
      this.#reject({ kind: "too-late", detail: "timed out waiting for the hello" });
    });
    this.#frames = new FrameSocket(socket, {
      onFrame: (frame) => this.#onFrame(frame),
      onTooLong: () => this.#rejectFrame("too-large", "the frame exceeds the size limit"),
      onDrain: () => {},
      onEnd: () => this.close(),
    });
    socket.on("data", () => this.#onSign());
  }

  /** From here on nothing of this stream is delivered. */
  close(): void {
    if (this.#end()) this.#frames.close();
  }

  #onFrame(bytes: Buffer): void {
    if (this.#hello !== null && bytes.length === 0) return;
    const frame = decodeFrame(bytes);
    if (!frame.ok) this.#rejectFrame(frame.error.kind, frame.error.detail);
    else if (this.#hello === null) this.#onFirst(frame.value);
    else this.#onBatch(frame.value, this.#hello);
  }

  #onFirst(frame: Frame): void {
    if (frame.kind !== "hello") {
      this.#reject({ kind: "malformed", detail: "the first frame must be the hello" });
      return;
    }
    const answer = this.#owner.onHello(frame.hello);
    if (!answer.ok) {
      this.#noteRejected(`${answer.error.kind}: ${answer.error.detail}`);
      this.#reject(answer.error);
      return;
    }
    this.#hello = frame.hello;
    this.#frames.write(encodeHello(answer.value));
    this.#cancelTimeout();
    this.#awaitSign();
  }

  #awaitSign(): void {
    const millis = pollDelayMillis(this.#clock.monotonicMillis(), 1000);
    this.#cancelTimeout = this.#timers.after(millis, () => {
      this.#silentSeconds += 1;
      if (this.#silentSeconds > SILENT_SECONDS_MAX) this.close();
      else this.#awaitSign();
    });
  }

  /**
   * Answer any incoming data once a second, not only pings: on a slow link a ping queues behind
   * everything sent before it. Stop answering a peer that does not read.
   */
  #onSign(): void {
    if (this.#hello === null || this.#silentSeconds === 0) return;
    this.#silentSeconds = 0;
    if (this.#frames.isIdle) this.#frames.write(PING);
  }

  #onBatch(frame: Frame, hello: Hello): void {
    if (frame.kind !== "batch") {
      this.#reject({ kind: "malformed", detail: "a second hello" });
      return;
    }
    if (frame.rejectedCount > 0) this.#noteRejected(`${frame.rejectedCount} malformed messages`);
    for (const message of frame.messages) {
      // A delivered message may have made this stream stale.
      if (this.#hasEnded) return;
      const isTheirs = message.from === hello.from && message.to === hello.to;
      if (isTheirs) this.#owner.onMessage(message, frame.clockAt);
      else this.#noteRejected(`a message from ${message.from} to ${message.to}`);
    }
  }

  #noteRejected(detail: string): void {
    if (this.#hasRejected) return;
    this.#hasRejected = true;
    this.#owner.onRejected(detail);
  }

  #rejectFrame(kind: string, detail: string): void {
    this.#noteRejected(`${kind} frame: ${detail}`);
    this.#reject({ kind, detail: "unreadable frame" });
  }

  #reject(rejection: Rejection): void {
    if (this.#end()) this.#frames.closeWith(encodeRejection(rejection), this.#timers);
  }

  #end(): boolean {
    if (this.#hasEnded) return false;
    this.#hasEnded = true;
    this.#cancelTimeout();
    this.#owner.onEnd();
    return true;
  }
}

/** Rejects a caller before reading its hello. */
export function rejectStream(socket: TLSSocket, timers: Timers, frame: Uint8Array): void {
  const ignore = (): void => {};
  const owner = { onFrame: ignore, onTooLong: ignore, onDrain: ignore, onEnd: ignore };
  new FrameSocket(socket, owner).closeWith(frame, timers);
}
