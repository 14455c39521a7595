import { FRAME_BYTES_MAX } from "./frame-codec.ts";

export const LENGTH_BYTES = 4;

/**
 * Reassembles frames from arbitrary network chunks. Buffers at most one frame, and allocates it
 * only after checking its length.
 */
export class FrameSplitter {
  readonly #onFrame: (frame: Buffer) => void;
  readonly #length = Buffer.alloc(LENGTH_BYTES);
  /** The buffer being filled: the next frame's length prefix, or the frame. */
  #part = this.#length;
  #filled = 0;

  constructor(onFrame: (frame: Buffer) => void) {
    this.#onFrame = onFrame;
  }

  /** Returns false when a frame is too long; the rest of the stream cannot be parsed. */
  push(bytes: Buffer): boolean {
    for (let at = 0; at < bytes.length;) {
      const taken = bytes.copy(this.#part, this.#filled, at);
      at += taken;
      this.#filled += taken;
      if (this.#filled === this.#part.length && !this.#onFull()) return false;
    }
    return true;
  }

  #onFull(): boolean {
    const isLength = this.#part === this.#length;
    const size = isLength ? this.#length.readUInt32BE() : 0;
    if (size > FRAME_BYTES_MAX) return false;
    const frame = this.#part;
    this.#part = size > 0 ? Buffer.allocUnsafeSlow(size) : this.#length;
    this.#filled = 0;
    if (!isLength) this.#onFrame(frame);
    else if (size === 0) this.#onFrame(Buffer.alloc(0));
    return true;
  }
}
