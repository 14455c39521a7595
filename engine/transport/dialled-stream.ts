import type { SecureContext } from "node:tls";
import type { Timers } from "../platform/timers.ts";
import type { PeerAddress } from "../platform/transport.ts";
import { dialPeer } from "./dial-peer.ts";
import { decodeFrame, encodeHello, type Hello, type Rejection } from "./frame-codec.ts";
import { FrameSocket, PING, RAFT_PROTOCOL } from "./frame-socket.ts";

/** From the first SYN to the peer's hello. */
const DIAL_TIMEOUT_MILLIS = 3000;
/** A frozen peer or a silent network is noticed after at most the sum of the two. */
const PING_MILLIS = 5000;
const PING_TIMEOUT_MILLIS = 2000;

export type StreamEnd =
  /** Nothing is listening at the address: the process is gone. */
  | { readonly kind: "refused" }
  | { readonly kind: "failed"; readonly detail: string }
  /** One of the two has other data than the other expects. */
  | (Rejection & { readonly kind: "wrong-store" })
  /** The peer reports that this node is no longer a member. */
  | { readonly kind: "removed"; readonly detail: string };

/** Exactly one `onEnd` follows, unless `close` was called; `onHello` at most once before it. */
export type StreamOwner = {
  readonly onHello: (hello: Hello) => void;
  /** The write buffer has space again. */
  readonly onDrain: () => void;
  readonly onEnd: (end: StreamEnd) => void;
};

/** One attempt to reach a peer, and the connection on which we send to it. */
export class DialledStream {
  readonly #owner: StreamOwner;
  readonly #timers: Timers;
  readonly #frames: FrameSocket;
  /** Times the hello, then the next ping, then its reply. */
  #cancelTimeout: () => void;
  #hasHello = false;
  #hasEnded = false;

  constructor(options: {
    readonly peer: PeerAddress;
    readonly hello: Hello;
    readonly secureContext: SecureContext;
    readonly timers: Timers;
    readonly owner: StreamOwner;
  }) {
    const { peer, hello, secureContext, timers, owner } = options;
    this.#owner = owner;
    this.#timers = timers;
    this.#cancelTimeout = timers.after(DIAL_TIMEOUT_MILLIS, () => {
      this.#end({ kind: "failed", detail: "the handshake timed out" });
    });
    const socket = dialPeer(peer, RAFT_PROTOCOL, secureContext);
    this.#frames = new FrameSocket(socket, {
      onFrame: (frame) => this.#onFrame(frame),
      onTooLong: () =>
        this.#end({ kind: "failed", detail: "the peer did not respond with a hello" }),
      onDrain: owner.onDrain,
      onEnd: (error) => this.#end(toStreamEnd(error)),
    });
    socket.once("secureConnect", () => {
      if (socket.alpnProtocol === RAFT_PROTOCOL) this.#frames.write(encodeHello(hello));
      else
        this.#end({ kind: "failed", detail: `it does not support ${RAFT_PROTOCOL}: upgrade it` });
    });
  }

  /** When false, do not call `write` until `onDrain`. */
  get hasCapacity(): boolean {
    return this.#frames.hasCapacity;
  }

  write(frame: Uint8Array): void {
    this.#frames.write(frame);
  }

  /** Closes without calling `onEnd`. */
  close(): void {
    this.#hasEnded = true;
    this.#cancelTimeout();
    this.#frames.close();
  }

  /** On a connection that we dialled, the peer sends only its hello or a rejection, then pongs. */
  #onFrame(bytes: Buffer): void {
    if (this.#hasHello && bytes.length === 0) {
      this.#pingLater();
      return;
    }
    const frame = decodeFrame(bytes);
    if (frame.ok && frame.value.kind === "rejection") {
      const { kind, recoveryAgeMillis } = frame.value.rejection;
      const detail = `${kind}: ${frame.value.rejection.detail}`;
      if (kind === "wrong-store") this.#end({ kind, detail, recoveryAgeMillis });
      else this.#end({ kind: kind === "removed" ? kind : "failed", detail });
      return;
    }
    if (!frame.ok || frame.value.kind !== "hello" || this.#hasHello) {
      this.#end({ kind: "failed", detail: "the peer did not respond with a hello" });
      return;
    }
    this.#hasHello = true;
    this.#pingLater();
    this.#owner.onHello(frame.value.hello);
  }

  #pingLater(): void {
    this.#cancelTimeout();
    this.#cancelTimeout = this.#timers.after(PING_MILLIS, () => this.#ping());
  }

  /** The peer answers any incoming data, so unsent frames also serve as a ping. */
  #ping(): void {
    if (this.#frames.isIdle) this.#frames.write(PING);
    this.#cancelTimeout = this.#timers.after(PING_TIMEOUT_MILLIS, () => {
      this.#end({ kind: "failed", detail: "the peer is not responding" });
    });
  }

  #end(end: StreamEnd): void {
    if (this.#hasEnded) return;
    this.close();
    this.#owner.onEnd(end);
  }
}

function toStreamEnd(error: NodeJS.ErrnoException | null): StreamEnd {
  if (error?.code === "ECONNREFUSED") return { kind: "refused" };
  return { kind: "failed", detail: error?.message ?? "the peer closed the connection" };
}
