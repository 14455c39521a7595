import { readdirSync } from "node:fs";
import { join } from "node:path";
import type { OutputStream } from "../drivers/task-driver.ts";
import { FRAME_BYTES_MAX, type Frame, FrameFile } from "./frame-file.ts";

/** While a reader is behind, a file of the end grows up to this before another one is begun. */
const UNREAD_FILE_BYTES = 8 * 1024 * 1024;

/** What both streams of a task share. */
export type OutputDisk = {
  readonly keepBytes: number;
  readonly hasRoom: () => boolean;
  /** From this position on nothing is let go, because a reader still needs it. */
  readonly unreadFrom: () => number;
  /** The disk has refused what was written last. */
  lost: boolean;
};

/**
 * The kept output of one stream: the first `keepBytes` in one file, and at least the last
 * `keepBytes` in others that are filled by turns. Costs at most three times `keepBytes` of disk and
 * what a reader still needs, and no memory, however much the task writes.
 */
export class StreamFiles {
  readonly stream: OutputStream;
  /** Bytes the task has written to this stream, kept or not. */
  totalBytes = 0;
  readonly #directory: string;
  readonly #disk: OutputDisk;
  readonly #head: FrameFile;
  /** Oldest first; the last one is being filled. */
  #tails: FrameFile[] = [];
  #lastFill = 0;
  #lastName = 0;

  constructor(directory: string, stream: OutputStream, disk: OutputDisk) {
    this.stream = stream;
    this.#directory = directory;
    this.#disk = disk;
    this.#head = new FrameFile(join(directory, `${stream}.head`), 0);
  }

  /** `offset`: position of the first byte in the attempt's one sequence. `writtenAt`: Unix milliseconds. */
  write(offset: number, bytes: Uint8Array, writtenAt: number): void {
    const disk = this.#disk;
    if (disk.hasRoom()) this.#keep(offset, bytes, writtenAt);
    else disk.lost = true;
    this.totalBytes += bytes.length;
  }

  /** Writes a chunk of another output of this stream, from its place there. */
  copy(frame: Frame): void {
    this.#disk.lost = frame.followsLoss;
    this.totalBytes = frame.streamOffset;
    this.write(frame.offset, frame.data, frame.writtenAt);
  }

  #keep(offset: number, bytes: Uint8Array, writtenAt: number): void {
    const disk = this.#disk;
    for (let done = 0; done < bytes.length && disk.keepBytes > 0; ) {
      const { file, room } = this.#target();
      const length = Math.min(room, bytes.length - done, FRAME_BYTES_MAX);
      const data = bytes.subarray(done, done + length);
      const place = { offset: offset + done, streamOffset: this.totalBytes + done };
      const frame = { stream: this.stream, ...place, followsLoss: disk.lost, writtenAt, data };
      disk.lost = !file.append(frame);
      done += length;
    }
  }

  /** The kept files in the order they were written. */
  files(): readonly FrameFile[] {
    return [this.#head, ...this.#tails];
  }

  /** Finds what a previous process wrote, to read it. */
  find(): void {
    this.#head.find();
    const prefix = `${this.stream}.tail-`;
    const found: { readonly file: FrameFile; readonly offset: number }[] = [];
    for (const name of readdirSync(this.#directory)) {
      if (!name.startsWith(prefix)) continue;
      const file = new FrameFile(join(this.#directory, name), 0);
      found.push({ file, offset: file.find()?.offset ?? -1 });
      this.#lastName = Math.max(this.#lastName, Number(name.slice(prefix.length)));
    }
    found.sort((a, b) => a.offset - b.offset);
    this.#tails = found.map(({ file }) => file);
    for (const file of this.#tails) file.fill = ++this.#lastFill;
  }

  /** Takes it over, to go on writing. Returns the end of the one sequence, as far as known. */
  recover(): number {
    this.find();
    let last: Frame | null = null;
    for (const file of this.files()) last = file.recover() ?? last;
    this.totalBytes = last === null ? 0 : last.streamOffset + last.data.length;
    return last === null ? 0 : endOf(last);
  }

  close(): void {
    for (const file of this.files()) file.close();
  }

  #target(): { readonly file: FrameFile; readonly room: number } {
    const { keepBytes } = this.#disk;
    const newest = this.#tails.at(-1);
    if (newest === undefined && this.#head.dataBytes < keepBytes) {
      return { file: this.#head, room: keepBytes - this.#head.dataBytes };
    }
    if (newest !== undefined && newest.dataBytes < keepBytes) {
      return { file: newest, room: keepBytes - newest.dataBytes };
    }
    const free = this.#letGo();
    const isUnread = free === null && this.#tails.length > 1;
    if (isUnread && newest !== undefined && newest.dataBytes < UNREAD_FILE_BYTES) {
      return { file: newest, room: UNREAD_FILE_BYTES - newest.dataBytes };
    }
    const file = free ?? this.#create();
    this.#tails.push(file);
    return { file, room: keepBytes };
  }

  /** Takes out the files that neither the limit nor a reader needs, and gives one of them back. */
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

export const endOf = (frame: Frame): number => frame.offset + frame.data.length;
