import { closeSync, openSync, readSync } from "node:fs";
import { tryReadFile } from "../../storage/small-files/try-read-file.ts";

/** Empty if the file is missing: its process or cgroup can disappear at any time. */
export function readKernelFile(path: string): string {
  return tryReadFile(path, "latin1") ?? "";
}

/** A file of counters has a few hundred bytes. */
const counterBytes = Buffer.alloc(4096);

/** Keeps small kernel files open, because opening one costs four times as much as reading it. */
export class OpenKernelFiles {
  readonly #descriptors = new Map<string, number>();
  #isClosed = false;

  /** Like `readKernelFile`, also after `close`. */
  readonly read = (path: string): string => {
    if (this.#isClosed) return readKernelFile(path);
    try {
      const fd = this.#descriptors.get(path) ?? openSync(path, "r");
      this.#descriptors.set(path, fd);
      const length = readSync(fd, counterBytes, 0, counterBytes.length, 0);
      return counterBytes.toString("latin1", 0, length);
    } catch {
      return "";
    }
  };

  close(): void {
    this.#isClosed = true;
    for (const fd of this.#descriptors.values()) closeSync(fd);
    this.#descriptors.clear();
  }
}

/** The content of a file that holds one number, or null. */
export const numberOf = (text: string): number | null =>
  /^\d+\s*$/.test(text) ? Number(text) : null;

const fieldPatterns = new Map<string, RegExp>();

/** The number in the line `NAME VALUE` or `NAME: VALUE kB`, or null. */
export function fieldOf(text: string, name: string): number | null {
  const create = (): RegExp => new RegExp(`^${name}:?\\s+(\\d+)`, "m");
  const value = fieldPatterns.getOrInsertComputed(name, create).exec(text)?.[1];
  return value === undefined ? null : Number(value);
}
