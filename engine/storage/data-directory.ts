import {
  closeSync,
  existsSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
} from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { assert } from "../lib/assert.ts";
import { unlessMissing } from "../lib/files/missing-file.ts";
import type { Result } from "../lib/result.ts";
import { type Index, NOBODY, type Term } from "../model/ids.ts";
import type { StorageError } from "../platform/log-store.ts";
import type { HardState, SnapshotMeta } from "../raft/types.ts";
import { ORIGIN, positionOf } from "./chain.ts";
import { createTables, openTables } from "./log-tables.ts";
import { createMarkFile, type Identity, readMark } from "./mark-file.ts";
import { DIRECTORY_MODE, FILE_MODE, nodeFiles, syncPath } from "./node-files.ts";
import { digestOf, findMismatch, writeSnapshotFile } from "./snapshots/snapshot-bytes.ts";
import { attempt, StorageException } from "./storage-exception.ts";

/** What a node's data directory starts with: its identity and the cluster's first snapshot. */
export type NewNode = Identity & {
  /** The snapshot at index 1 that names the first voters; the same for all of them. */
  readonly snapshot: SnapshotMeta;
  readonly snapshotBytes: Uint8Array;
};

const ID_CHARACTERS_MAX = 64;

/**
 * Writes a node's initial data into `directory`, which is created if needed and must not hold a
 * node. Every file in it is durable on return; the caller syncs the parent directory.
 */
export function initDataDirectory(
  options: NewNode & { readonly directory: string },
): Result<void, StorageError> {
  return attempt(`creating ${options.directory}`, () => {
    const mismatch = findMismatch(options.snapshot, digestOf(options.snapshotBytes));
    assert(mismatch === null, "a snapshot's bytes are the ones its record names");
    writeNode(options, () => {
      const { snapshots } = nodeFiles(options.directory);
      writeSnapshotFile(snapshots, options.snapshot.id, options.snapshotBytes);
      return options.snapshot;
    });
  });
}

/** Writes the initial data of a joining node: an empty log and no configuration. */
export const initJoinedDirectory = (
  options: Identity & { readonly directory: string },
): Result<void, StorageError> =>
  attempt(`creating ${options.directory}`, () =>
    writeNode(options, () => {
      // The node's first snapshot is received into this directory.
      mkdirSync(nodeFiles(options.directory).snapshots, { mode: DIRECTORY_MODE });
      return null;
    }),
  );

/** Checks that the directory can be created. Call it before other nodes depend on this one. */
export const checkNewDirectory = (directory: string): Result<void, StorageError> =>
  attempt(`creating ${directory}`, () => checkIsFree(directory));

/**
 * Renames the prepared `staging` directory to `directory`, which must be missing or empty. A crash
 * leaves either the complete node or nothing.
 */
export const publishDirectory = (staging: string, directory: string): Result<void, StorageError> =>
  attempt(`creating ${directory}`, () => {
    checkIsFree(directory);
    publish(staging, directory);
  });

/**
 * Creates `directory/<node id>` for each node of a new cluster, plus whatever `populate` adds, in a
 * staging directory that is then renamed. A crash leaves everything or nothing. `directory` must be
 * missing or empty.
 */
export async function createClusterDirectories(options: {
  readonly directory: string;
  readonly nodes: readonly NewNode[];
  readonly populate?: (staging: string) => Promise<void>;
}): Promise<Result<void, StorageError>> {
  const { directory, nodes, populate } = options;
  const staging = stagingOf(directory);
  try {
    const prepared = attempt(`preparing ${directory}`, () => {
      checkIsFree(directory);
      mkdirSync(dirname(directory), { recursive: true, mode: DIRECTORY_MODE });
      removeLeftStagings(directory);
      mkdirSync(staging, { mode: DIRECTORY_MODE });
    });
    if (!prepared.ok) return prepared;
    for (const node of nodes) {
      const made = initDataDirectory({ ...node, directory: join(staging, node.nodeId) });
      if (!made.ok) return made;
    }
    await populate?.(staging);
    return attempt(`creating ${directory}`, () => publish(staging, directory));
  } finally {
    rmSync(staging, { recursive: true, force: true });
  }
}

const STAGING = ".staging-";

/** This process's staging path for `directory`: a sibling, so that a rename suffices. */
export const stagingOf = (directory: string): string =>
  join(dirname(directory), `.${basename(directory)}${STAGING}${process.pid}`);

/** Removes staging directories left by dead processes, because they contain keys and jobs. */
export function removeLeftStagings(directory: string): void {
  const start = `.${basename(directory)}${STAGING}`;
  for (const name of readdirSync(dirname(directory))) {
    if (!name.startsWith(start)) continue;
    const pid = Number(name.slice(start.length));
    if (pid !== process.pid && isAlive(pid)) continue;
    rmSync(join(dirname(directory), name), { recursive: true, force: true });
  }
}

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}

/** The identity of the directory's node. While the node runs, it is read from the mark alone. */
export function readIdentity(directory: string): Result<Identity, StorageError> {
  return attempt(`reading ${directory}`, () => {
    const marked = unlessMissing(() => readMark(nodeFiles(directory).mark));
    // Only the log shows whether an interrupted recovery took effect.
    if (marked === null || marked.formerStoreId !== undefined) return readStoredIdentity(directory);
    return marked.identity;
  });
}

/**
 * Whether the node has joined but does not know the members yet. They arrive with its first
 * snapshot, possibly long after it first sees a term. Call it only while the node is stopped.
 */
export function isUnreached(directory: string): boolean {
  const mark = unlessMissing(() => readMark(nodeFiles(directory).mark));
  if (mark === null || mark.last.index !== NO_INDEX) return false;
  // The mark may lag slightly behind the log. Read errors are reported when the node is opened.
  const found = attempt(`reading ${directory}`, () => hasSnapshot(nodeFiles(directory).log));
  return found.ok && !found.value;
}

function hasSnapshot(log: string): boolean {
  using tables = openTables(log);
  return tables.get("snapshot") !== null;
}

/** `writeSnapshot` writes the log's base snapshot, if it has one. */
function writeNode(
  options: Identity & { readonly directory: string },
  writeSnapshot: () => SnapshotMeta | null,
): void {
  const { directory, clusterId, nodeId, peerId, storeId } = options;
  for (const id of [clusterId, nodeId, storeId]) {
    assert(id.length > 0 && id.length <= ID_CHARACTERS_MAX, "an id has 1 to 64 characters");
  }
  const files = nodeFiles(directory);
  mkdirSync(directory, { recursive: true, mode: DIRECTORY_MODE });
  if (existsSync(files.log) || existsSync(files.mark)) {
    throw new StorageException(
      "foreign",
      `${directory} already contains a node's data; nothing was changed: choose another directory`,
    );
  }
  const identity: Identity = { clusterId, nodeId, peerId, storeId };
  const snapshot = writeSnapshot();
  const { term, index: commit } = snapshot ?? { term: NO_TERM, index: NO_INDEX };
  writeLog(files.log, { identity, snapshot, hardState: { term, votedFor: NOBODY, commit } });
  const last = snapshot === null ? ORIGIN : positionOf(snapshot);
  createMarkFile(files.mark, { identity, term, votedFor: NOBODY, last, damagedTerm: null });
  rmSync(files.wal, { force: true });
  syncPath(directory);
}

const NO_TERM = 0 as Term;
const NO_INDEX = 0 as Index;

function writeLog(
  path: string,
  first: {
    readonly identity: Identity;
    readonly snapshot: SnapshotMeta | null;
    readonly hardState: HardState;
  },
): void {
  // Create the file here, because SQLite would make it world-readable.
  closeSync(openSync(path, "wx", FILE_MODE));
  using tables = createTables(path);
  tables.transact(() => {
    tables.put("identity", first.identity);
    if (first.snapshot !== null) tables.put("snapshot", first.snapshot);
    tables.put("base", first.snapshot === null ? ORIGIN : positionOf(first.snapshot));
    tables.put("hard_state", first.hardState);
  });
  tables.checkpoint("TRUNCATE");
}

function checkIsFree(directory: string): void {
  // With a trailing slash, the path would resolve to a symlink's target.
  const path = resolve(directory);
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (found === undefined) return;
  if (found.isSymbolicLink()) {
    throw new StorageException(
      "foreign",
      `${directory} is a symbolic link and cannot be replaced by a directory; nothing was ` +
        "changed: specify the target of the link",
    );
  }
  if (found.dev !== statSync(dirname(path)).dev) {
    throw new StorageException(
      "foreign",
      `${directory} is a mount point and cannot be replaced; nothing was changed: specify a ` +
        `directory inside it, such as ${join(directory, "nl")}`,
    );
  }
  if (readdirSync(directory).length === 0) return;
  throw new StorageException(
    "foreign",
    `${directory} already exists; nothing was changed: choose another directory, or start the ` +
      "node in it",
  );
}

function publish(staging: string, directory: string): void {
  syncTree(staging);
  renameSync(staging, directory);
  syncPath(dirname(directory));
}

/** `populate` need not sync its files: nothing takes effect before the rename. */
function syncTree(directory: string): void {
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) syncTree(path);
    else if (entry.isFile()) syncPath(path);
  }
  syncPath(directory);
}

function readStoredIdentity(directory: string): Identity {
  const path = nodeFiles(directory).log;
  if (!existsSync(path)) {
    throw new StorageException(
      "foreign",
      `${directory} is not the data directory of an nl node: check the path, or create a ` +
        "node with nl cluster init or nl agent --join",
    );
  }
  using tables = openTables(path);
  const identity = tables.get("identity");
  if (identity !== null && identity !== "unreadable") return identity;
  throw new StorageException("corrupt", `${directory} has lost its node identity`);
}
