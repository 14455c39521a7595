import { crc32c } from "../../lib/bytes/crc32c.ts";
import { extendChecksum, formatReceived, NO_INPUT } from "../../model/wire/input-checksum.ts";
import type { InputChunk, InputTaken } from "../../platform/task-access.ts";
import { afterAwakeMillis, afterMillis } from "../after-millis.ts";
import { Changes } from "./changes.ts";

/** Input buffered for a slow task, in addition to the latest chunk. */
const HELD_BYTES_MAX = 1024 * 1024;
/** A blocked writer gets a response after this, or it would consider the node dead. */
const BLOCKED_MILLIS_MAX = 2_000;
/** A live client sends something every few seconds, and retries a call for this long. */
export const SILENCE_MILLIS = 60_000;

/** The input of one task: relays it from the client to the driver. */
export class TaskInput implements AsyncIterable<Uint8Array> {
  readonly #silenceMillis: number;
  readonly #chunks: Uint8Array[] = [];
  #heldBytes = 0;
  #checksum = NO_INPUT;
  #isWhole = false;
  #isClosed = false;
  #onSilence: (() => void) | null = null;
  #cancelSilence: () => void = () => undefined;
  readonly #changes = new Changes();

  constructor(silenceMillis = SILENCE_MILLIS) {
    this.#silenceMillis = silenceMillis;
  }

  get received(): string {
    return formatReceived({ ...this.#checksum, isWhole: this.#isWhole });
  }

  /** Calls back if the client disconnects before the end of the input. */
  watch(onSilence: () => void): void {
    this.#onSilence = onSilence;
    this.#heard();
  }

  async write(chunk: Omit<InputChunk, "attemptId">): Promise<InputTaken> {
    this.#heard();
    const until = performance.now() + BLOCKED_MILLIS_MAX;
    // Several chunks are in flight at once and may arrive out of order.
    while (!this.#isClosed && (chunk.offset > this.#checksum.bytes || this.#isBufferFull(chunk))) {
      const left = until - performance.now();
      if (left <= 0) return this.#taken;
      await this.#changes.next((finish) => afterMillis(left, finish));
    }
    // The same chunk may have been accepted meanwhile, through another node.
    const known = this.#checksum.bytes - chunk.offset;
    if (this.#differs(chunk, known)) return { ...this.#taken, closed: true, differs: true };
    if (!this.#isClosed && known <= chunk.data.length)
      this.#take(chunk.data.subarray(known), chunk);
    return this.#taken;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    try {
      while (!this.#isClosed) {
        const chunk = this.#chunks.shift();
        if (chunk !== undefined) {
          yield chunk;
          this.#heldBytes -= chunk.length;
          this.#changes.notify();
        } else if (this.#isWhole) return;
        else await this.#changes.next();
      }
    } finally {
      this.close();
    }
  }

  /** Called when the task no longer reads input. */
  close(): void {
    this.#isClosed = true;
    this.#cancelSilence();
    this.#chunks.length = 0;
    this.#changes.notify();
  }

  /** Whether a chunk is not part of this input. Its first `known` bytes have been written before. */
  #differs({ data, end, prefixCrc }: Omit<InputChunk, "attemptId">, known: number): boolean {
    if (this.#isWhole && known < data.length) return true;
    if (prefixCrc === undefined || known < 0) return false;
    if (known > data.length) return end;
    return crc32c(prefixCrc, data.subarray(0, known)) !== this.#checksum.crc;
  }

  #take(data: Uint8Array, { end }: { readonly end: boolean }): void {
    if (data.length > 0) this.#chunks.push(data);
    this.#heldBytes += data.length;
    this.#checksum = extendChecksum(this.#checksum, data);
    this.#isWhole ||= end;
    if (this.#isWhole) this.#cancelSilence();
    this.#changes.notify();
  }

  /**
   * An empty final chunk needs no space: its sender assumes it was accepted and never resends it.
   */
  #isBufferFull({ offset, data }: Omit<InputChunk, "attemptId">): boolean {
    return this.#heldBytes >= HELD_BYTES_MAX && offset + data.length > this.#checksum.bytes;
  }

  get #taken(): InputTaken {
    return { offset: this.#checksum.bytes, closed: this.#isClosed };
  }

  #heard(): void {
    this.#cancelSilence();
    if (this.#onSilence === null || this.#isWhole || this.#isClosed) return;
    this.#cancelSilence = afterAwakeMillis(this.#silenceMillis, this.#onSilence);
  }
}
