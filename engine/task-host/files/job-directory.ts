import {
  accessSync,
  chmodSync,
  chownSync,
  closeSync,
  constants,
  fchmodSync,
  fchownSync,
  fstatSync,
  lchownSync,
  linkSync,
  lstatSync,
  mkdirSync,
  openSync,
  readlinkSync,
  readSync,
  renameSync,
  rmdirSync,
  type Stats,
  statSync,
  symlinkSync,
  unlinkSync,
  utimesSync,
} from "node:fs";
import { copyFile, readdir, rename, rmdir, unlink } from "node:fs/promises";
import { setImmediate } from "node:timers/promises";
import { ignoreMissing } from "../../lib/files/missing-file.ts";
import { orNull, succeeds } from "../../lib/result.ts";
import { privateName } from "../../model/notes/private-names.ts";
import { closing } from "../../storage/small-files/closing.ts";

/** A path or an archive that the job supplied is invalid, so a retry would also fail. */
export class JobPathError extends Error {}

export type Ids = { readonly uid: number; readonly gid: number };

/** How entries are created. The owner is set only where nl is root. */
export type Creation = { readonly owner: Ids; readonly directoryMode: number };

/** Relative to the directory. File names are bytes, and need not be UTF-8. */
type Path = string | Buffer;

export type FoundEntry =
  | {
      readonly kind: "file";
      readonly path: Buffer;
      readonly stats: Stats;
      /** Valid until the walk continues. Returns false if its kind or its owner has changed. */
      readonly moveTo: (target: string, mustCopy?: boolean) => Promise<boolean>;
      /** Valid until the walk continues. Reads and removes it. Null, and no change, if it cannot be read as found. */
      readonly take: () => Buffer | null;
      /** Valid until the walk continues. Returns false if only another user can read the file. */
      readonly makeReadable: () => boolean;
      /** Valid until the walk continues. Opens it for reading; null if that is not possible. */
      readonly open: () => number | null;
    }
  | {
      readonly kind: "directory";
      readonly path: Buffer;
      readonly stats: Stats;
      /** As for a file. The walk enters the directory afterwards. */
      readonly makeReadable: () => boolean;
    }
  | { readonly kind: "link"; readonly path: Buffer; readonly stats: Stats; readonly target: Buffer }
  | { readonly kind: "unreadable" | "too-deep"; readonly path: Buffer };

type Walk = {
  seen: number;
  readonly entriesMax: number;
  readonly enters: (path: Buffer) => boolean;
};

/** The same on x86-64 and arm64; `fs.constants` lacks it. */
const O_PATH = 0o10000000;
const O_CLOEXEC = 0o2000000;
const { O_CREAT, O_DIRECTORY, O_EXCL, O_NOFOLLOW, O_NONBLOCK, O_WRONLY, R_OK, X_OK } = constants;
const OWNER_BITS_SHIFT = 6;
const READ_BY_ALL = 0o444;
const OPEN_ENTRY = O_PATH | O_NOFOLLOW | O_CLOEXEC;

/** Each level of a walk holds a file descriptor. */
export const DEPTH_MAX = 256;
/** Entries processed before yielding to the event loop. */
const BATCH = 128;
/** Sorting more names would block the event loop. */
const SORTED_MAX = 100_000;

/**
 * The only way in which the task host touches a directory whose content a job or its submitter
 * controls. Every step opens a single name relative to an open directory and never follows a symbolic
 * link, so no operation leaves the directory, even while the job replaces parts of the path.
 * `/proc/self/fd/N/name` stands in for `openat(N, name)`, which Bun lacks.
 */
export class JobDirectory {
  readonly #fd: number;

  private constructor(path: Path) {
    this.#fd = openSync(path, OPEN_ENTRY | O_DIRECTORY);
  }

  /** The directories above `path` must be out of the job's reach. Use it with `using`. */
  static open(path: string): JobDirectory {
    return new JobDirectory(path);
  }

  /** Removes `path` and everything that a job left in it. A missing path is not an error. */
  static async remove(path: string): Promise<void> {
    if (await unlinkUnlessDirectory(path)) return;
    {
      using root = new JobDirectory(path);
      // Each pass moves directories that are nested too deeply up to the root.
      while (await root.#empty(root, 0));
    }
    // Closing a directory after its removal would wait for the disk on this thread.
    await rmdir(path).catch(ignoreMissing);
  }

  [Symbol.dispose](): void {
    closeSync(this.#fd);
  }

  /** Opens a subdirectory, and throws if it is a link. `name` has one character for each byte. */
  enter(name: string): JobDirectory {
    return new JobDirectory(this.pathOf(name));
  }

  /** Valid while this directory is open, and only for calls that follow no link, such as `lstat`. */
  pathOf(name: string): Buffer {
    return pathBytes(`${this.#self()}/${name}`);
  }

  /** Builds leave read-only directories. If another user owns it, the next step reports the error. */
  makeWritable(): void {
    succeeds(() => chmodSync(this.#self(), 0o700));
  }

  makeDirectory(path: Path, creation: Creation, mode = creation.directoryMode): void {
    const names = namesOf(path);
    if (names.length === 0) return;
    using made = this.#descend(names, creation);
    chmodSync(made.#self(), mode);
  }

  /** Sets the mode and time of a directory whose entries are all there. */
  finishDirectory(path: Path, mode: number, modifiedMillis: number): void {
    using found = this.#descend(namesOf(path), null);
    utimesSync(found.#self(), modifiedMillis / 1000, modifiedMillis / 1000);
    chmodSync(found.#self(), mode & 0o777);
  }

  /** Whether there is an entry with this name. Creates the directories above it. */
  has(path: Path, creation: Creation): boolean {
    const names = namesOf(path);
    using parent = this.#descend(names.slice(0, -1), creation);
    return lstatSync(parent.pathOf(names.at(-1) ?? "."), { throwIfNoEntry: false }) !== undefined;
  }

  /** Replaces any entry with this name and returns the open file. Drops set-id and sticky bits. */
  createFile(path: Path, creation: Creation, mode: number): number {
    return this.#replace(path, creation, (entry) => {
      const fd = openSync(entry, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0o600);
      try {
        if (isRoot()) fchownSync(fd, creation.owner.uid, creation.owner.gid);
        fchmodSync(fd, mode & 0o777);
        return fd;
      } catch (error) {
        closeSync(fd);
        throw error;
      }
    });
  }

  /** The link may point anywhere: only the job follows it. For `here`, see `confinesLinks`. */
  createSymlink(path: Path, creation: Creation, target: Buffer): void {
    if (target.length === 0 || target.includes(0)) throw new JobPathError("its target is invalid");
    this.#replace(path, creation, (entry) => {
      symlinkSync(target, entry);
      if (isRoot()) lchownSync(entry, creation.owner.uid, creation.owner.gid);
    });
  }

  /** `existing` is relative to this directory, too. */
  createHardLink(path: Path, creation: Creation, existing: Path): void {
    const names = namesOf(existing);
    if (names.join("/") === namesOf(path).join("/")) return;
    using parent = this.#descend(names.slice(0, -1), null);
    const source = parent.pathOf(names.at(-1) ?? ".");
    const found = lstatSync(source, { throwIfNoEntry: false });
    if (found === undefined || found.isDirectory()) {
      throw new JobPathError(
        `it is a hard link to ${privateName(`${existing}`)}, which is not a file here`,
      );
    }
    this.#replace(path, creation, (entry) => linkSync(source, entry));
  }

  /** Whether a part of `path` is a symbolic link at this moment. */
  hasLinkOn(path: Path): boolean {
    const [name, ...rest] = namesOf(path);
    if (name === undefined) return false;
    const found = lstatSync(this.pathOf(name), { throwIfNoEntry: false });
    if (found?.isDirectory() !== true) return found?.isSymbolicLink() ?? false;
    using child = new JobDirectory(this.pathOf(name));
    return child.hasLinkOn(pathBytes(rest.join("/")));
  }

  /**
   * Regular files, directories and links, which are not followed. After `entriesMax` entries of any
   * kind, each unfinished directory is reported as unreadable. Directories of up to `SORTED_MAX`
   * entries are in the order of their names.
   */
  files(
    entriesMax = Number.POSITIVE_INFINITY,
    enters: Walk["enters"] = () => true,
  ): AsyncGenerator<FoundEntry> {
    return this.#walk([], { seen: 0, entriesMax, enters });
  }

  /** The entry of this directory with that name, as `files` would report it. */
  async find(name: string): Promise<FoundEntry | undefined> {
    const walk = { seen: 0, entriesMax: 1, enters: () => false };
    const [entry] = await Array.fromAsync(this.#visit(namesOf(name)[0] ?? ".", [], walk));
    return entry;
  }

  async *#walk(above: readonly string[], walk: Walk): AsyncGenerator<FoundEntry> {
    const names = await this.#list().catch(() => null);
    const unreadable = { kind: "unreadable", path: pathBytes(above.join("/")) } as const;
    if (names === null) yield unreadable;
    for (const name of names ?? []) {
      walk.seen += 1;
      if (walk.seen > walk.entriesMax) return yield unreadable;
      if (walk.seen % BATCH === 0) await setImmediate();
      yield* this.#visit(name, above, walk);
    }
  }

  /** The job may still be running: an entry can vanish or change its kind at any time. */
  async *#visit(name: string, above: readonly string[], walk: Walk): AsyncGenerator<FoundEntry> {
    const entry = this.pathOf(name);
    const path = pathBytes([...above, name].join("/"));
    const stats = orNull(() => lstatSync(entry));
    const makeReadable = (): boolean => isPublicFile(stats) || grantAccess(entry);
    if (stats?.isFile()) {
      const moveTo = (to: string, mustCopy = false): Promise<boolean> =>
        moveFile(entry, to, { found: stats, mustCopy });
      const take = (): Buffer | null => orNull(() => takeFile(entry, stats));
      yield { kind: "file", path, stats, makeReadable, moveTo, take, open: () => openFile(entry) };
    }
    const target = stats?.isSymbolicLink() && orNull(() => readlinkSync(entry, "buffer"));
    if (stats && target) yield { kind: "link", path, stats, target };
    if (stats?.isDirectory() !== true) return;
    yield { kind: "directory", path, stats, makeReadable };
    if (!walk.enters(path)) return;
    if (above.length >= DEPTH_MAX) return yield { kind: "too-deep", path };
    using child = orNull(() => new JobDirectory(entry));
    if (child === null) yield { kind: "unreadable", path };
    else yield* child.#walk([...above, name], walk);
  }

  /** Returns true if something was moved up to `root` instead of being removed. */
  async #empty(root: JobDirectory, depth: number): Promise<boolean> {
    this.makeWritable();
    const names = await this.#list();
    let hasLifted = false;
    for (let start = 0; start < names.length; start += BATCH) {
      const entries = names.slice(start, start + BATCH).map((name) => this.pathOf(name));
      // All are awaited before an error is thrown: they name this directory by its descriptor.
      const results = await Promise.allSettled(entries.map(unlinkUnlessDirectory));
      for (const [i, entry] of entries.entries()) {
        const result = results[i];
        if (result?.status === "rejected") throw result.reason;
        if (result?.value === false && (await root.#removeDirectory(entry, depth)))
          hasLifted = true;
      }
    }
    return hasLifted;
  }

  async #removeDirectory(entry: Buffer, depth: number): Promise<boolean> {
    const hasLifted = await this.#emptyOrLift(entry, depth);
    await rmdir(entry).catch(ignoreMissing);
    return hasLifted;
  }

  async #emptyOrLift(entry: Buffer, depth: number): Promise<boolean> {
    using child = new JobDirectory(entry);
    if (depth >= DEPTH_MAX) {
      child.makeWritable();
      await rename(entry, this.pathOf(crypto.randomUUID()));
      return true;
    }
    return await child.#empty(this, depth + 1);
  }

  #replace<T>(path: Path, creation: Creation, create: (entry: Buffer) => T): T {
    const names = namesOf(path);
    const name = names.at(-1);
    if (name === undefined) throw new JobPathError("it has no name");
    using parent = this.#descend(names.slice(0, -1), creation);
    const entry = parent.pathOf(name);
    const found = lstatSync(entry, { throwIfNoEntry: false });
    if (found?.isDirectory()) rmdirSync(entry);
    else if (found !== undefined) unlinkSync(entry);
    return create(entry);
  }

  /** With `creation`, missing directories are made. */
  #descend(names: readonly string[], creation: Creation | null): JobDirectory {
    let current = new JobDirectory(this.pathOf("."));
    for (const name of names) {
      using parent = current;
      current = parent.#child(name, creation);
    }
    return current;
  }

  #child(name: string, creation: Creation | null): JobDirectory {
    const entry = this.pathOf(name);
    const found = lstatSync(entry, { throwIfNoEntry: false });
    // This check only improves the message. `O_NOFOLLOW` is what protects against a running job.
    if (found !== undefined && !found.isDirectory()) {
      const kind = found.isSymbolicLink() ? "a symbolic link" : "not a directory";
      throw new JobPathError(`${privateName(`${pathBytes(name)}`)} is ${kind}`);
    }
    if (found !== undefined || creation === null) return new JobDirectory(entry);
    mkdirSync(entry, 0o700);
    using made = new JobDirectory(entry);
    if (isRoot()) chownSync(made.#self(), creation.owner.uid, creation.owner.gid);
    chmodSync(made.#self(), creation.directoryMode);
    return new JobDirectory(made.pathOf("."));
  }

  async #list(): Promise<readonly string[]> {
    const names = await readdir(this.#self(), { encoding: "buffer" });
    const texts = names.map((name) => Buffer.from(name).toString("latin1"));
    return texts.length > SORTED_MAX ? texts : texts.sort();
  }

  #self(): string {
    return `/proc/self/fd/${this.#fd}`;
  }
}

/** Whether a part of `path` is a symbolic link. `root` is configured by the node and may be one. */
export function hasLinkBelow(root: string, path: string): boolean {
  if (statSync(root, { throwIfNoEntry: false })?.isDirectory() !== true) return false;
  using directory = JobDirectory.open(`${root}/.`);
  return directory.hasLinkOn(path);
}

/** The message if the path or archive is invalid; null for a node failure, such as a full disk. */
export function pathError(error: unknown): string | null {
  if (error instanceof JobPathError) return error.message;
  return PATH_ERRORS[errorCode(error)] ?? null;
}

const PATH_ERRORS: Readonly<Record<string, string>> = {
  ENAMETOOLONG: "its name is too long",
  ENOTEMPTY: "a directory has the same name",
  ENOTDIR: "a part of its path is not a directory",
  ENOENT: "it refers to a path that does not exist",
  EMLINK: "it has too many hard links",
};

/** One character for each byte. A leading slash is ignored, as tar does. */
export function namesOf(path: Path): readonly string[] {
  const text = Buffer.from(path).toString("latin1");
  const names = text.split("/").filter((name) => name !== "" && name !== ".");
  if (names.includes("..")) throw new JobPathError("a path must not contain ..");
  if (text.includes("\0")) throw new JobPathError("a path must not contain a NUL byte");
  if (names.length > DEPTH_MAX) throw new JobPathError(`it is over ${DEPTH_MAX} directories deep`);
  return names;
}

const pathBytes = (names: string): Buffer => Buffer.from(names, "latin1");

/** It does not block if a pipe has taken the file's name. */
const openFile = (entry: Buffer): number | null =>
  orNull(() => openSync(entry, O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));

/** Most files are, and testing the access takes four system calls. */
const isPublicFile = (stats: Stats | null): boolean =>
  stats?.isFile() === true && (stats.mode & READ_BY_ALL) === READ_BY_ALL;

/** Whether nl can read a file or search a directory, after it has changed the mode of its own. */
function grantAccess(entry: Buffer): boolean {
  const fd = orNull(() => openSync(entry, OPEN_ENTRY));
  // An entry that has vanished is not unreadable.
  if (fd === null) return true;
  using _file = closing(fd);
  const stats = fstatSync(fd);
  if (stats.isSymbolicLink()) return true;
  const [self, needed] = [`/proc/self/fd/${fd}`, stats.isDirectory() ? R_OK | X_OK : R_OK];
  if (canAccess(self, needed)) return true;
  orNull(() => chmodSync(self, (stats.mode & 0o777) | (needed << OWNER_BITS_SHIFT)));
  return canAccess(self, needed);
}

const canAccess = (path: string, mode: number): boolean => succeeds(() => accessSync(path, mode));

const isAsFound = (now: Stats | null, found: Stats): boolean =>
  now?.isFile() === true && now.uid === found.uid;

/** The check is made on the open file, so the job cannot swap it afterwards. */
function takeFile(entry: Buffer, found: Stats): Buffer | null {
  const fd = openFile(entry);
  if (fd === null) return null;
  const data = Buffer.allocUnsafe(found.size);
  {
    using _file = closing(fd);
    if (!isAsFound(fstatSync(fd), found) || readSync(fd, data) < data.length) return null;
  }
  // This fails if a container created the directory as another user.
  succeeds(() => unlinkSync(entry));
  return data;
}

/** `target` is in a directory of the host, so the job cannot swap the file after the move. */
async function moveFile(
  entry: Buffer,
  target: string,
  { found, mustCopy }: { readonly found: Stats; readonly mustCopy: boolean },
): Promise<boolean> {
  const now = orNull(() => lstatSync(entry));
  if (!isAsFound(now, found)) return false;
  // Renaming fails if a container created the directory as another user.
  const isCopy = mustCopy || !succeeds(() => renameSync(entry, target));
  if (isCopy) {
    const fd = orNull(() => openSync(entry, OPEN_ENTRY));
    if (fd === null) return false;
    using _file = closing(fd);
    if (!isAsFound(fstatSync(fd), found)) return false;
    await copyFile(`/proc/self/fd/${fd}`, target);
  }
  const moved = lstatSync(target);
  if (!isCopy && !isAsFound(moved, found)) {
    await JobDirectory.remove(target);
    return false;
  }
  // Other hard links keep their mode. If nl is not root, another user may own the file.
  if (moved.nlink === 1) succeeds(() => chmodSync(target, 0o600));
  return true;
}

/** Returns false, without removing it, if the entry is a directory. */
async function unlinkUnlessDirectory(entry: Path): Promise<boolean> {
  const found = lstatSync(entry, { throwIfNoEntry: false });
  if (found?.isDirectory()) return false;
  if (found !== undefined) await unlink(entry).catch(ignoreMissing);
  return true;
}

export const errorCode = (error: unknown): string =>
  error instanceof Error && "code" in error ? String(error.code) : "";

const isRoot = (): boolean => process.getuid?.() === 0;
