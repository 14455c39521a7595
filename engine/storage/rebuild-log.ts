import { closeSync, linkSync, openSync, renameSync, rmSync } from "node:fs";
import type { HardState, SnapshotMeta } from "../raft/types.ts";
import { isSamePosition, type Position } from "./chain.ts";
import { createTables, type LogTables, openTables, type StoredEntry } from "./log-tables.ts";
import type { Identity } from "./mark-file.ts";
import { FILE_MODE, makePrivate, nodeFiles, syncPath } from "./node-files.ts";
import { goodEntries } from "./scan-log.ts";
import { StorageException } from "./storage-exception.ts";

/** The intact part of a damaged log: its records, and its entries in (base, last]. */
export type GoodPart = {
  readonly identity: Identity;
  readonly snapshot: SnapshotMeta | null;
  readonly hardState: HardState | null;
  readonly base: Position;
  readonly last: Position;
  /** No entry is lost; only the file structure was corrupt. */
  readonly isAll: boolean;
};

/** Rows per transaction. */
const CHUNK = 2_000;

/**
 * A database with a corrupt page may answer one query correctly and the next wrongly, so the intact
 * part is copied to a new file that atomically replaces the old one. If the old file held more, it
 * is kept until the node is repaired. The mark must already record whether the log is damaged.
 */
export function rebuildLog(directory: string, old: LogTables, good: GoodPart): LogTables {
  const files = nodeFiles(directory);
  writeNew(files.rebuilt, old, good);
  // The old WAL must not be replayed onto the new file.
  old.checkpoint("TRUNCATE");
  rmSync(files.wal, { force: true });
  if (!good.isAll) {
    rmSync(files.damaged, { force: true });
    linkSync(files.log, files.damaged);
  }
  renameSync(files.rebuilt, files.log);
  syncPath(directory);
  const tables = openTables(files.log);
  old.close();
  return tables;
}

function writeNew(path: string, old: LogTables, good: GoodPart): void {
  for (const left of [path, `${path}-wal`, `${path}-shm`]) rmSync(left, { force: true });
  closeSync(openSync(path, "wx", FILE_MODE));
  makePrivate(path);
  const tables = createTables(path);
  try {
    tables.transact(() => {
      tables.put("identity", good.identity);
      if (good.snapshot !== null) tables.put("snapshot", good.snapshot);
      tables.put("base", good.base);
      if (good.hardState !== null) tables.put("hard_state", good.hardState);
    });
    copyEntries(old, tables, good);
    tables.checkpoint("TRUNCATE");
  } finally {
    tables.close();
  }
  rmSync(`${path}-wal`, { force: true });
  syncPath(path);
}

/**
 * Uses the same query as the verifying scan; another path through the pages may give other rows.
 */
function copyEntries(old: LogTables, tables: LogTables, { base, last }: GoodPart): void {
  const reached = { last: base, isBroken: false };
  let chunk: StoredEntry[] = [];
  const flush = (): void => {
    tables.transact(() => {
      for (const { entry, chain } of chunk) tables.insert(entry, chain);
    });
    tables.checkpoint("TRUNCATE");
    chunk = [];
  };
  for (const stored of goodEntries(old, base, reached)) {
    if (stored.entry.index > last.index) break;
    chunk.push(stored);
    if (chunk.length === CHUNK) flush();
    if (stored.entry.index === last.index) break;
  }
  flush();
  if (isSamePosition(reached.last, last)) return;
  throw new StorageException(
    "corrupt",
    "two reads of the log returned different data: keep the directory, and replace the disk",
  );
}
