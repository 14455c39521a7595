import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import type { OutputStream } from "../drivers/task-driver.ts";
import { FRAME_BYTES_MAX, type Frame, FrameFile } from "./frame-file.ts";

/** While a reader lags, a tail file grows to this size before the next one is started. */
const UNREAD_FILE_BYTES = 8 * 1024 * 1024;

/** What both streams of a task share. */
export type OutputDisk = {
  readonly keepBytes: number;
  readonly hasFreeSpace: () => boolean;
  /** Output from this offset on is not discarded, because a reader still needs it. */
  readonly unreadFrom: () => number;
  /** Whether the last write failed. */
  lost: boolean;
};

/**
 * The stored output of one stream: the first `keepBytes` in a head file, and at least the last
 * `keepBytes` in rotating tail files. However much the task writes, it uses no memory and at most
 * three times `keepBytes` of disk, plus what a reader still needs.
 */
export class StreamFiles {
  readonly stream: OutputStream;
  /** Bytes the task has written to this stream, kept or not. */
  totalBytes = 0;
  /** The disk could not take some of them. */
  hasLoss = false;
  readonly head: FrameFile;
  readonly #directory: string;
  readonly #disk: OutputDisk;
  /** Oldest first; the last one is being filled. */
  #tails: FrameFile[] = [];
  #lastFill = 0;
  #lastName = 0;

  constructor(directory: string, stream: OutputStream, disk: OutputDisk) {
    this.stream = stream;
    this.#directory = directory;
    this.#disk = disk;
    this.head = new FrameFile(headPath(directory, stream), 0);
  }

  /**
   * `offset` is the position in the attempt's combined output. `writtenAt` is in Unix milliseconds.
   */
  write(offset: number, bytes: Uint8Array, writtenAt: number): void {
    const disk = this.#disk;
    if (disk.hasFreeSpace()) this.#keep(offset, bytes, writtenAt);
    else [disk.lost, this.hasLoss] = [true, true];
    this.totalBytes += bytes.length;
  }

  /** Copies a chunk from another output of this stream, keeping its position. */
  copy(frame: Frame): void {
    this.#disk.lost = frame.followsLoss;
    this.totalBytes = frame.streamOffset;
    this.write(frame.offset, frame.data, frame.writtenAt);
  }

  #keep(offset: number, bytes: Uint8Array, writtenAt: number): void {
    const disk = this.#disk;
    for (let done = 0; done < bytes.length && disk.keepBytes > 0;) {
      const { file, freeBytes } = this.#target();
      const length = Math.min(freeBytes, bytes.length - done, FRAME_BYTES_MAX);
      const data = bytes.subarray(done, done + length);
      const position = { offset: offset + done, streamOffset: this.totalBytes + done };
      const frame = { stream: this.stream, ...position, followsLoss: disk.lost, writtenAt, data };
      disk.lost = !file.append(frame);
      this.hasLoss ||= disk.lost;
      done += length;
    }
  }

  /** The kept files in the order they were written. */
  files(): readonly FrameFile[] {
    return [this.head, ...this.#tails];
  }

  /** Opens the files of a previous process for reading. `names` are those in the directory. */
  find(names = listOutput(this.#directory)): void {
    if (names.includes(`${this.stream}.head`)) this.head.find();
    const prefix = `${this.stream}.tail-`;
    const found: { readonly file: FrameFile; readonly offset: number }[] = [];
    for (const name of names) {
      if (!name.startsWith(prefix)) continue;
      const file = new FrameFile(join(this.#directory, name), 0);
      file.find();
      found.push({ file, offset: file.frameAt(0)?.frame.offset ?? -1 });
      this.#lastName = Math.max(this.#lastName, Number(name.slice(prefix.length)));
    }
    found.sort((a, b) => a.offset - b.offset);
    this.#tails = found.map(({ file }) => file);
    for (const file of this.#tails) file.fill = ++this.#lastFill;
  }

  /** Reopens the files for writing. Returns the known end of the combined output. */
  recover(): number {
    this.find();
    let last: Frame | null = null;
    for (const file of this.files()) last = file.recover() ?? last;
    this.totalBytes = last === null ? 0 : last.streamOffset + last.data.length;
    return last === null ? 0 : frameEnd(last);
  }

  close(): void {
    for (const file of this.files()) file.close();
  }

  #target(): { readonly file: FrameFile; readonly freeBytes: number } {
    const { keepBytes } = this.#disk;
    const newest = this.#tails.at(-1);
    if (newest === undefined && this.head.dataBytes < keepBytes) {
      return { file: this.head, freeBytes: keepBytes - this.head.dataBytes };
    }
    if (newest !== undefined && newest.dataBytes < keepBytes) {
      return { file: newest, freeBytes: keepBytes - newest.dataBytes };
    }
    const free = this.#letGo();
    const isUnread = free === null && this.#tails.length > 1;
    if (isUnread && newest !== undefined && newest.dataBytes < UNREAD_FILE_BYTES) {
      return { file: newest, freeBytes: UNREAD_FILE_BYTES - newest.dataBytes };
    }
    const file = free ?? this.#create();
    this.#tails.push(file);
    return { file, freeBytes: keepBytes };
  }

  /** Drops the files that neither the limit nor a reader needs, and returns one for reuse. */
  #letGo(): FrameFile | null {
    let free: FrameFile | null = null;
    for (;;) {
      const [oldest, ...rest] = this.#tails;
      const restBytes = rest.reduce((sum, file) => sum + file.dataBytes, 0);
      const isNeeded = restBytes < this.#disk.keepBytes;
      if (oldest === undefined || isNeeded || oldest.end > this.#disk.unreadFrom()) break;
      free?.remove();
      free = oldest;
      this.#tails = rest;
    }
    free?.refill(++this.#lastFill);
    return free;
  }

  #create(): FrameFile {
    const name = `${this.stream}.tail-${++this.#lastName}`;
    return new FrameFile(join(this.#directory, name), ++this.#lastFill);
  }
}

const headPath = (directory: string, stream: OutputStream): string => `${directory}/${stream}.head`;

export const listOutput = (directory: string): readonly string[] =>
  existsSync(directory) ? readdirSync(directory) : [];

export const frameEnd = (frame: Frame): number => frame.offset + frame.data.length;
