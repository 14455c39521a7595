import { lstatSync, readdirSync, readlinkSync, type Stats, statSync } from "node:fs";
import { orNull } from "../../engine/lib/result.ts";
import { processIds } from "../data-root/process-scan.ts";

export type DeletedFile = { readonly path: string; readonly bytes: number };

const BLOCK_BYTES = 512;
const DELETED = " (deleted)";
/** Deeper names are chosen by jobs, and a finding can end up in a support bundle. */
const NAMED_DEPTH_MAX = 2;
const SLASH = Buffer.from("/");

type Pending = { readonly path: Buffer; readonly name: string; readonly depth: number };

/** Measures what is on one file system. Nothing counts twice, however it is reached. */
export class SpaceMeter {
  /** The paths that could not be read completely. */
  readonly unreadable = new Set<string>();
  /** The paths that were not finished by the deadline. */
  readonly unfinished = new Set<string>();
  readonly #device: number;
  readonly #deadlineMillis: number;
  readonly #seen = new Set<number>();

  constructor(device: number, limitMillis: number) {
    this.#device = device;
    this.#deadlineMillis = performance.now() + limitMillis;
  }

  /** The bytes at `root` and below that no earlier call has counted. Follows no links. */
  measure(root: string): number {
    let bytes = 0;
    // Paths are buffers, because a name need not be UTF-8.
    const pending: Pending[] = [{ path: Buffer.from(root), name: root, depth: 0 }];
    for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
      if (performance.now() > this.#deadlineMillis) {
        this.unfinished.add(root);
        break;
      }
      const { path, name, depth } = next;
      const stats = this.#read(name, () => lstatSync(path));
      if (stats === null || !this.#isNew(stats, depth === 0)) continue;
      bytes += stats.blocks * BLOCK_BYTES;
      if (stats.isDirectory()) this.#addEntries(next, pending);
    }
    return bytes;
  }

  /** The files without a name that are kept open, by the processes that this user may examine. */
  deletedFiles(): readonly DeletedFile[] {
    const list = (directory: string): readonly string[] =>
      orNull(() => readdirSync(directory)) ?? [];
    return processIds()
      .flatMap((pid) => list(`/proc/${pid}/fd`).map((fd) => `/proc/${pid}/fd/${fd}`))
      .flatMap((link) => {
        const path = orNull(() => readlinkSync(link)) ?? "";
        // The name is checked first, because a file on a network can block `stat`.
        const stats = path.endsWith(DELETED) ? orNull(() => statSync(link)) : null;
        if (stats?.nlink !== 0 || !this.#isNew(stats, true)) return [];
        return { path: path.slice(0, -DELETED.length), bytes: stats.blocks * BLOCK_BYTES };
      });
  }

  #addEntries({ path, name, depth }: Pending, pending: Pending[]): void {
    for (const entry of this.#read(name, () => readdirSync(path, "buffer")) ?? []) {
      const inner = depth < NAMED_DEPTH_MAX ? `${name}/${Buffer.from(entry)}` : name;
      pending.push({ path: Buffer.concat([path, SLASH, entry]), name: inner, depth: depth + 1 });
    }
  }

  /** Only what can be reached again is remembered, so that memory does not grow with every file. */
  #isNew(stats: Stats, isRoot: boolean): boolean {
    if (stats.dev !== this.#device || this.#seen.has(stats.ino)) return false;
    if (isRoot || stats.isDirectory() || stats.nlink > 1) this.#seen.add(stats.ino);
    return true;
  }

  /** A file that has just been deleted uses no space. */
  #read<T>(name: string, read: () => T): T | null {
    try {
      return read();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") this.unreadable.add(name);
      return null;
    }
  }
}
