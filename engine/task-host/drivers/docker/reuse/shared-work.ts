import {
  chmodSync,
  chownSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmdirSync,
  type Stats,
  statSync,
  utimesSync,
} from "node:fs";
import { succeeds } from "../../../../lib/result.ts";
import { JobDirectory } from "../../../files/job-directory.ts";

/** About a thousand entries, which are moved one by one without yielding. */
const DIRECTORY_BYTES_MAX = 32 * 1024;

export const isSmall = (directory: string): boolean =>
  statSync(directory).size <= DIRECTORY_BYTES_MAX;

/**
 * The directory that a reused container has at /work. A mount follows its directory, so this one
 * takes the place of an element's own while the element runs. The disk guard and the next host
 * therefore find the element's files where they always are.
 *
 * No process of an element exists during a move.
 */
export class SharedWork {
  readonly path: string;
  /** Its size with the first element's files. */
  #bytes: number | null = null;

  constructor(path: string) {
    this.path = path;
    mkdirSync(path, { recursive: true, mode: 0o700 });
    // The container starts in it.
    chmodSync(path, 0o755);
  }

  /** Returns false if the element's directory stays as it is. */
  lend(own: string): boolean {
    const stats = statSync(own);
    if (!moveEntries(own, this.path)) return false;
    renameSync(this.path, own);
    copyAttributes(stats, own);
    this.#bytes ??= statSync(own).size;
    return true;
  }

  /** Returns false if the directory cannot serve another element. The files are in `own` either way. */
  takeBack(own: string): boolean {
    const stats = statSync(own);
    const next = `${this.path}.next`;
    if (!isSmall(own)) return false;
    if (!succeeds(() => mkdirSync(next))) return false;
    if (!moveEntries(own, next)) {
      rmdirSync(next);
      return false;
    }
    renameSync(own, this.path);
    renameSync(next, own);
    copyAttributes(stats, own);
    // Some file systems never shrink a directory, so the next element would see its size.
    return statSync(this.path).size <= (this.#bytes ?? 0);
  }

  /** The next host sweeps what cannot be removed. */
  remove(): Promise<void> {
    return JobDirectory.remove(this.path).catch(() => undefined);
  }
}

/** Moves all or none. Without root, a directory that its owner cannot write to does not move. */
function moveEntries(from: string, to: string): boolean {
  const pathIn = (directory: string, name: Buffer): Buffer =>
    Buffer.concat([Buffer.from(`${directory}/`), name]);
  const moved: Buffer[] = [];
  try {
    const names = readdirSync(from, "buffer");
    for (const name of names) {
      renameSync(pathIn(from, name), pathIn(to, name));
      moved.push(name);
    }
    return true;
  } catch {
    for (const name of moved) renameSync(pathIn(to, name), pathIn(from, name));
    return false;
  }
}

function copyAttributes({ uid, gid, mode, atimeMs, mtimeMs }: Stats, path: string): void {
  chownSync(path, uid, gid);
  chmodSync(path, mode & 0o7777);
  utimesSync(path, atimeMs / 1000, mtimeMs / 1000);
}
