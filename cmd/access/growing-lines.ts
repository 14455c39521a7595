import { type FileHandle, open } from "node:fs/promises";
import { ignoreMissing } from "../../engine/lib/files/missing-file.ts";

const CHUNK_BYTES = 1024 * 1024;

/** Reads complete lines from a growing file and follows it across rotations. */
export class GrowingLines {
  readonly #path: string;
  readonly #before: string;
  #file: FileHandle | null = null;
  #at = 0;

  /** `before` is the path of the previous, rotated file. */
  constructor(path: string, before = path) {
    this.#path = path;
    this.#before = before;
  }

  /** Returns the lines added since the last call. The first call reads both files in full. */
  async next(): Promise<readonly string[]> {
    this.#file ??= (await openedOrNull(this.#before)) ?? (await openedOrNull(this.#path));
    if (this.#file === null) return [];
    // Check for rotation first: a rotated file gets no more writes, so the read below is complete.
    const successor = await this.#successorOf(this.#file);
    const lines = await this.#rest(this.#file);
    if (successor === null) return lines;
    await this.close();
    this.#file = successor;
    return [...lines, ...(await this.#rest(successor))];
  }

  async close(): Promise<void> {
    await this.#file?.close();
    this.#file = null;
    this.#at = 0;
  }

  async #successorOf(file: FileHandle): Promise<FileHandle | null> {
    const there = await openedOrNull(this.#path);
    if (there === null || (await there.stat()).ino !== (await file.stat()).ino) return there;
    await there.close();
    return null;
  }

  async #rest(file: FileHandle): Promise<readonly string[]> {
    const chunks: Buffer[] = [];
    for (let at = this.#at; ;) {
      const { buffer, bytesRead } = await file.read(Buffer.alloc(CHUNK_BYTES), { position: at });
      if (bytesRead === 0) break;
      chunks.push(buffer.subarray(0, bytesRead));
      at += bytesRead;
    }
    const bytes = Buffer.concat(chunks);
    // A partial line is read again once it is complete.
    const length = bytes.lastIndexOf("\n") + 1;
    this.#at += length;
    return bytes.toString("utf8", 0, length).split("\n").slice(0, -1);
  }
}

const openedOrNull = (path: string): Promise<FileHandle | null> => open(path).catch(ignoreMissing);
