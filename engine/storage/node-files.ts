import {
  chmodSync,
  chownSync,
  fsyncSync,
  openSync,
  renameSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { closing } from "./small-files/closing.ts";

/** The layout of one node's data directory; others add `nl.log`, `tasks/` and `certs/`. */
export const nodeFiles = (directory: string) => ({
  log: join(directory, "log.sqlite"),
  wal: join(directory, "log.sqlite-wal"),
  /**
   * The new file while a damaged log is rebuilt, and the damaged one until the node is repaired.
   */
  rebuilt: join(directory, "log.rebuilt.sqlite"),
  damaged: join(directory, "log.damaged.sqlite"),
  /** Identifies the lock's holder for error messages; the lock itself is SQLite's. */
  pid: join(directory, "log.pid"),
  mark: join(directory, "mark"),
  snapshots: join(directory, "snapshots"),
  /** Space reserved for when the disk is full. */
  ballast: join(directory, "ballast"),
  logReserve: join(directory, "ballast-log"),
  ballastInodes: join(directory, "ballast-inodes"),
});

export const FILE_MODE = 0o600;
export const DIRECTORY_MODE = 0o700;

/** Makes a file private to its directory's owner, even when root is repairing that user's node. */
export function makePrivate(path: string): void {
  chmodSync(path, FILE_MODE);
  const { uid, gid } = statSync(dirname(path));
  if (process.getuid?.() === 0 && statSync(path).uid !== uid) chownSync(path, uid, gid);
}

/** Makes a file's bytes durable, or a directory's names: creations, renames, removals. */
export function syncPath(path: string): void {
  using file = closing(openSync(path, "r"));
  fsyncSync(file.fd);
}

/** Syncs before the rename, because a power failure could otherwise leave an empty file. */
export function replaceSynced(path: string, text: string): void {
  writeFileSync(`${path}.new`, text, { mode: FILE_MODE });
  syncPath(`${path}.new`);
  renameSync(`${path}.new`, path);
}
