import type { TLSSocket } from "node:tls";
import type { Timers } from "../platform/timers.ts";
import { FrameSplitter, LENGTH_BYTES } from "./frame-splitter.ts";

/** The ALPN protocol that distinguishes Raft from gRPC (`h2`) on a node's single port. */
export const RAFT_PROTOCOL = "nl-raft/1";
export const SNAPSHOT_PROTOCOL = "nl-snapshot/1";
/** gRPC with the roles reversed: the worker node that dialled answers the server's calls. */
export const TUNNEL_PROTOCOL = "nl-tunnel/1";
export type NodeProtocol = typeof RAFT_PROTOCOL | typeof SNAPSHOT_PROTOCOL | typeof TUNNEL_PROTOCOL;

/** An empty frame serves as both ping and pong. */
export const PING = new Uint8Array(0);

/** Limit on bytes buffered in the socket; the rest waits in the peer's send queue. */
const UNSENT_BYTES_MAX = 2 * 1024 * 1024;
/** The memory overhead of a small buffered frame. */
const FRAME_OVERHEAD_BYTES = 1024;
/** Up to this size, copying is cheaper than a separate TLS record for the length prefix. */
const COPIED_BYTES_MAX = 16 * 1024;
/** Time for the peer to read the rejection and close the connection. */
const LAST_WORD_MILLIS = 1000;

/** Exactly one `onEnd`, unless `close` or `closeWith` was called; nothing after it. */
export type FrameSocketOwner = {
  readonly onFrame: (frame: Buffer) => void;
  readonly onTooLong: () => void;
  /** The write buffer has space again. */
  readonly onDrain: () => void;
  readonly onEnd: (error: NodeJS.ErrnoException | null) => void;
};

/** Sends and receives frames over one TLS connection, with a bounded write buffer. */
export class FrameSocket {
  readonly #socket: TLSSocket;
  readonly #owner: FrameSocketOwner;
  #unsentBytes = 0;
  #isFull = false;
  #hasEnded = false;

  constructor(socket: TLSSocket, owner: FrameSocketOwner) {
    this.#socket = socket;
    this.#owner = owner;
    const splitter = new FrameSplitter((frame) => {
      if (!this.#hasEnded) owner.onFrame(frame);
    });
    socket.setNoDelay(true);
    socket.on("data", (bytes: Buffer) => {
      if (!this.#hasEnded && !splitter.push(bytes)) owner.onTooLong();
    });
    socket.on("error", (error) => this.#end(error));
    socket.on("end", () => this.#end(null));
    socket.on("close", () => this.#end(null));
  }

  /** When false, do not call `write` until `onDrain`. */
  get hasCapacity(): boolean {
    return !this.#isFull;
  }

  /** True when the write buffer is empty. */
  get isIdle(): boolean {
    return this.#unsentBytes === 0;
  }

  write(frame: Uint8Array): void {
    if (this.#hasEnded) return;
    const bytes = frame.length + FRAME_OVERHEAD_BYTES;
    const isCopied = frame.length <= COPIED_BYTES_MAX;
    const head = Buffer.allocUnsafe(LENGTH_BYTES + (isCopied ? frame.length : 0));
    head.writeUInt32BE(frame.length);
    if (isCopied) head.set(frame, LENGTH_BYTES);
    else this.#socket.write(head);
    this.#unsentBytes += bytes;
    this.#isFull = this.#unsentBytes >= UNSENT_BYTES_MAX;
    this.#socket.write(isCopied ? head : frame, () => this.#onTaken(bytes));
  }

  /** Closes without calling `onEnd`. */
  close(): void {
    this.#hasEnded = true;
    // A backlog would keep the connection open for as long as the other side does not read.
    if (this.isIdle) this.#socket.destroy();
    else this.#socket.resetAndDestroy();
  }

  /**
   * Sends a last frame and closes without calling `onEnd`. Further input is read and discarded,
   * because closing with unread bytes would reset the connection and lose the last frame.
   */
  closeWith(frame: Uint8Array, timers: Timers): void {
    this.write(frame);
    this.#hasEnded = true;
    const cancel = timers.after(LAST_WORD_MILLIS, () => this.close());
    this.#socket.once("close", cancel);
  }

  #onTaken(bytes: number): void {
    this.#unsentBytes -= bytes;
    if (!this.#isFull || this.#hasEnded || this.#unsentBytes > UNSENT_BYTES_MAX / 2) return;
    this.#isFull = false;
    this.#owner.onDrain();
  }

  #end(error: NodeJS.ErrnoException | null): void {
    if (this.#hasEnded) return;
    this.close();
    this.#owner.onEnd(error);
  }
}
