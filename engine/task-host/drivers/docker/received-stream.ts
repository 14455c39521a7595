/** The daemon logs a longer line in parts of this size. */
const LINE_BYTES_MAX = 16 * 1024;
const NEWLINE = 0x0a;
const EMPTY = Buffer.alloc(0);

/**
 * What has been delivered of one stream of a container, for comparison with the daemon's log.
 *
 * The daemon logs a line only at its end, so a daemon that exits never logs an unfinished one.
 * Example: `one\ntw` was delivered before a restart, and `o\n` is printed afterwards. The log then
 * has `one\no\n`. After `forgetUnfinishedLine`, a replay skips `one\n` and delivers `o\n`.
 */
export class ReceivedStream {
  /** A previous host delivered these, so their checksum is unknown. */
  readonly #adoptedBytes: number;
  #loggedBytes = 0;
  #checksum = 0;
  #unfinished: Buffer = EMPTY;
  /** The rest of the forgotten line, while the output since then equals its start. */
  #forgotten: Buffer = EMPTY;
  /** The log contradicts what was delivered, or may have repeated it. */
  differs = false;

  constructor(adoptedBytes: number) {
    this.#adoptedBytes = adoptedBytes;
  }

  /** The position in the log's stream up to which everything has been delivered. */
  get bytes(): number {
    return this.#adoptedBytes + this.#loggedBytes + this.#unfinished.length;
  }

  add(bytes: Uint8Array): void {
    this.#compareWithForgotten(bytes);
    const lineStart = bytes.lastIndexOf(NEWLINE) + 1;
    if (lineStart > 0) {
      this.#log(this.#unfinished);
      this.#log(bytes.subarray(0, lineStart));
      this.#unfinished = EMPTY;
    }
    const line = Buffer.concat([this.#unfinished, bytes.subarray(lineStart)]);
    const partsEnd = line.length - (line.length % LINE_BYTES_MAX);
    this.#log(line.subarray(0, partsEnd));
    this.#unfinished = line.subarray(partsEnd);
  }

  /** Returns whether there was one. */
  forgetUnfinishedLine(): boolean {
    this.#forgotten = this.#unfinished;
    this.#unfinished = EMPTY;
    return this.#forgotten.length > 0;
  }

  /** Begins a reading of the log from its start. The function returns the new part of a chunk. */
  replay(): (bytes: Uint8Array) => Uint8Array {
    const [end, expected] = [this.bytes, Bun.hash.crc32(this.#unfinished, this.#checksum)];
    let [position, checksum] = [0, 0];
    return (bytes) => {
      if (position === end) return bytes;
      const old = bytes.subarray(0, end - position);
      checksum = Bun.hash.crc32(old.subarray(Math.max(0, this.#adoptedBytes - position)), checksum);
      position += old.length;
      this.differs ||= position === end && checksum !== expected;
      return bytes.subarray(old.length);
    };
  }

  #log(bytes: Uint8Array): void {
    this.#loggedBytes += bytes.length;
    this.#checksum = Bun.hash.crc32(bytes, this.#checksum);
  }

  /** If the same bytes follow, the daemon may have logged the line after all. */
  #compareWithForgotten(bytes: Uint8Array): void {
    const length = Math.min(this.#forgotten.length, bytes.length);
    if (length === 0) return;
    const isSame = this.#forgotten.subarray(0, length).equals(bytes.subarray(0, length));
    this.#forgotten = isSame ? this.#forgotten.subarray(length) : EMPTY;
    this.differs ||= isSame && this.#forgotten.length === 0;
  }
}
