import { encodeLossless } from "../../../lib/text/escaped-bytes.ts";
import type { ElementRequest } from "../process/sandbox.ts";
import type { OutputStream } from "../task-driver.ts";

export type ElementEnd = {
  /** As wait(2) returns it. */
  readonly waitStatus: number;
  /** Nothing of the element is left. */
  readonly isReusable: boolean;
  readonly hasFilledTmp: boolean;
  readonly hasFilledShm: boolean;
  /** Of the processes that have exited. The peak is that of the largest one. */
  readonly cpuTimeMillis: number;
  readonly peakMemoryBytes: number;
};

/** An end without a start means that the element could not be set up, and did not run. */
export type StarterListener = {
  /** Only the starter of a container reports that it can run elements. */
  readonly onReady?: () => void;
  /** The element's /work is mounted. The element starts only after `RELEASE`. */
  readonly onMounted: () => void;
  readonly onStarted: (pid: number) => void;
  readonly onOutput: (stream: OutputStream, bytes: Uint8Array) => void | Promise<void>;
  /** The main process has left others running. The end follows only after `RELEASE`. */
  readonly onBackground: (holdsOutput: boolean) => void;
  readonly onEnded: (end: ElementEnd) => void;
};

export const NO_LISTENER: StarterListener = {
  onMounted: () => undefined,
  onStarted: () => undefined,
  onOutput: () => undefined,
  onBackground: () => undefined,
  onEnded: () => undefined,
};

/** Five little-endian 32-bit words: the kind, then its values. Output follows its header. */
const HEADER_BYTES = 20;
const KINDS = ["started", "stdout", "stderr", "ended", "background", "mounted", "ready"] as const;

/** An empty request: the starter stops waiting, for the host or for background processes. */
export const RELEASE: Uint8Array = new Uint8Array(4);

/** As in `starter.h`. A larger element gets a sandbox of its own. */
const [REQUEST_BYTES_MAX, WORDS_MAX] = [1 << 17, 1 << 13];

const SIGNAL_REQUEST = 1 << 30;
const TO_ALL = 1 << 8;

/** The starter of a container signals the main process, or every process of the element. */
export function encodeSignal(number: number, toAll: boolean): Uint8Array {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32LE(SIGNAL_REQUEST | (toAll ? TO_ALL : 0) | number);
  return bytes;
}

/** A length, then words separated by NUL. Null if a word contains that byte, or they are too many. */
export function encodeElement(element: ElementRequest): Uint8Array | null {
  const { directory, env, command, ownDirectories } = element;
  const own = ownDirectories ? [`${ownDirectories.length}`, ...ownDirectories] : [];
  const variables = Object.entries(env).flat();
  const words = [...own, directory, `${variables.length}`, ...variables, ...command];
  if (words.length > WORDS_MAX || words.some((word) => word.includes("\0"))) return null;
  const bytes = encodeLossless(`size${words.join("\0")}`);
  if (bytes.length > REQUEST_BYTES_MAX) return null;
  bytes.writeUInt32LE(bytes.length - 4);
  return bytes;
}

/** Decodes a starter's output, however it is split into chunks. */
export class StarterDecoder {
  readonly #header = Buffer.alloc(HEADER_BYTES);
  #headerBytes = 0;
  #stream: OutputStream = "stdout";
  #outputBytesLeft = 0;

  /** Returns a promise if the listener applies backpressure. */
  decode(chunk: Uint8Array, listener: StarterListener): void | Promise<void> {
    let capacity: undefined | Promise<void>;
    for (let at = 0; at < chunk.length;) {
      const isOutput = this.#outputBytesLeft > 0;
      const wanted = isOutput ? this.#outputBytesLeft : HEADER_BYTES - this.#headerBytes;
      const part = chunk.subarray(at, at + wanted);
      at += part.length;
      if (isOutput) {
        this.#outputBytesLeft -= part.length;
        capacity = listener.onOutput(this.#stream, part) ?? undefined;
      } else {
        this.#header.set(part, this.#headerBytes);
        this.#headerBytes = (this.#headerBytes + part.length) % HEADER_BYTES;
        if (this.#headerBytes === 0) this.#onHeader(listener);
      }
    }
    return capacity;
  }

  #onHeader(listener: StarterListener): void {
    const word = (index: number): number => this.#header.readUInt32LE(4 * index);
    const kind = KINDS[word(0)];
    if (kind === "started") listener.onStarted(word(1));
    else if (kind === "ready") listener.onReady?.();
    else if (kind === "mounted") listener.onMounted();
    else if (kind === "background") listener.onBackground(word(1) !== 0);
    else if (kind === "ended") {
      listener.onEnded({
        waitStatus: word(1),
        isReusable: (word(2) & 1) !== 0,
        hasFilledTmp: (word(2) & 2) !== 0,
        hasFilledShm: (word(2) & 4) !== 0,
        cpuTimeMillis: word(3),
        peakMemoryBytes: word(4) * 1024,
      });
    } else if (kind !== undefined) {
      this.#stream = kind;
      this.#outputBytesLeft = word(1);
    }
  }
}
