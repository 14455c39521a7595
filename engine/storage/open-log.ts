import { chmodSync, closeSync, existsSync, openSync, writeFileSync } from "node:fs";
import { type Index, NOBODY, type Term } from "../model/ids.ts";
import { bootConf } from "../raft/boot-state.ts";
import type { Boot, Entry, HardState, SnapshotMeta } from "../raft/types.ts";
import { isSamePosition, ORIGIN, type Position } from "./chain.ts";
import { type LogTables, openTables } from "./log-tables.ts";
import { type Identity, type Mark, MarkFile, readMark } from "./mark-file.ts";
import { DIRECTORY_MODE, FILE_MODE, makePrivate, nodeFiles } from "./node-files.ts";
import { rebuildLog } from "./rebuild-log.ts";
import { type LogScan, scanLog } from "./scan-log.ts";
import { tryReadFile } from "./small-files/try-read-file.ts";
import {
  digestFileNow,
  findMismatch,
  removeUnnamedSnapshots,
  snapshotPaths,
} from "./snapshots/snapshot-bytes.ts";
import { StorageException, toStorageError } from "./storage-exception.ts";
import { countDurableFrames } from "./wal-evidence.ts";

/**
 * Whether to verify the file of the log's snapshot. With `must-be-whole` the log is unusable
 * without it, and a node that is not the only voter restarts with an empty log, marked as damaged.
 */
export type SnapshotFileRule = "must-be-whole" | "unchecked";

/** The identity that the caller expects; null accepts any. */
export type ExpectedOwner = { readonly clusterId: string; readonly nodeId: string };

/** Why a log differs from what its node had made durable. */
export type Damage =
  | "no-mark"
  | "not-yet-repaired"
  | "wal-cut-short"
  | "chain-broken"
  | "mark-not-in-log"
  | "vote-behind-mark"
  | "hard-state-unreadable"
  | "commit-beyond-log"
  | "snapshot-lost";

/** Everything that `SqliteLog` works on, verified. */
export type OpenedLog = {
  readonly tables: LogTables;
  readonly mark: MarkFile;
  readonly identity: Identity;
  readonly base: Position;
  readonly last: Position;
  readonly snapshot: SnapshotMeta | null;
  readonly hardState: HardState | null;
  readonly damage: Damage | null;
  readonly damagedTerm: Term | null;
  /** The file was corrupt and has been rebuilt. If there is no damage, every entry was intact. */
  readonly isRebuilt: boolean;
  readonly boot: Boot;
};

/** Bytes of entries handed to the core's cache at boot. */
const TAIL_BYTES_MAX = 4 * 1024 * 1024;

/**
 * Locks, verifies and loads one node's log. Throws `StorageException` or SQLite errors, in which case
 * nothing that a later attempt needs has changed (`LogTables` keeps the WAL when it closes).
 */
export function openLog(
  directory: string,
  expected: ExpectedOwner | null,
  snapshotFile: SnapshotFileRule,
): OpenedLog {
  const files = nodeFiles(directory);
  checkPresence(directory);
  let tables = lockTables(directory);
  // Only after locking, because the previous lock holder may have emptied the WAL.
  const durableFrames = countDurableFrames(files.wal);
  let mark: MarkFile | null = null;
  try {
    const marked = existsSync(files.mark) ? readMark(files.mark) : null;
    const identity = checkIdentity({ directory, tables, mark: marked, expected });
    claimDirectory(directory);
    mark = new MarkFile(files.mark);
    const isWalCut = tables.checkpoint("PASSIVE") < durableFrames;
    const found = surveyLog({ tables, mark, identity, isWalCut });
    const isLost = snapshotFile === "must-be-whole" && isSnapshotLost(files.snapshots, found);
    const survey = isLost ? withoutLog(found) : found;
    tables = settle({ directory, tables, mark, survey });
    const { snapshot, damage } = survey;
    // A damaged log may refer to an old snapshot, so delete nothing that might still be needed.
    if (snapshot !== null && damage === null) removeUnnamedSnapshots(files.snapshots, snapshot.id);
    return toOpened({ tables, mark, survey });
  } catch (thrown) {
    mark?.close();
    tables.close();
    throw thrown;
  }
}

function checkPresence(directory: string): void {
  const files = nodeFiles(directory);
  if (existsSync(files.log)) return;
  if (existsSync(files.mark)) {
    throw new StorageException(
      "corrupt",
      `${files.log} is missing, so this node has lost its votes and acknowledged entries: keep ` +
        "the directory, remove the node from the cluster and join it again as a new node",
    );
  }
  throw new StorageException(
    "foreign",
    `${directory} is not the data directory of an nl node: check the path, or join the cluster ` +
      "as a new node",
  );
}

/** Claims the directory: makes its files private and records their owner. */
function claimDirectory(directory: string): void {
  const files = nodeFiles(directory);
  chmodSync(directory, DIRECTORY_MODE);
  // A missing mark is treated like one without a valid slot: the log is damaged, not rejected.
  closeSync(openSync(files.mark, "a", FILE_MODE));
  writeFileSync(files.pid, `${process.pid}\n`, { mode: FILE_MODE });
  for (const path of [files.log, files.wal, files.mark, files.pid]) {
    if (existsSync(path)) makePrivate(path);
  }
}

function lockTables(directory: string): LogTables {
  const files = nodeFiles(directory);
  try {
    return openTables(files.log);
  } catch (thrown) {
    const error = toStorageError(`opening ${files.log}`, thrown);
    if (error.kind !== "locked") throw thrown;
    throw new StorageException(
      "locked",
      `${directory} is in use by ${holder(files.pid)}: stop that process first`,
    );
  }
}

function holder(pidPath: string): string {
  // The lock holder may be exiting.
  const pid = tryReadFile(pidPath)?.trim() ?? "";
  return pid === "" ? "another process" : `process ${pid}`;
}

function checkIdentity(options: {
  readonly directory: string;
  readonly tables: LogTables;
  readonly mark: Mark | null;
  readonly expected: ExpectedOwner | null;
}): Identity {
  const { directory, tables, mark, expected } = options;
  const stored = tables.get("identity");
  const identity = stored === "unreadable" ? (mark?.identity ?? null) : stored;
  if (identity === null) {
    throw new StorageException(
      "corrupt",
      `${directory} has lost its node identity: keep it, remove the node and join a new one`,
    );
  }
  const marked = mark === null ? [] : [mark.identity.storeId, mark.formerStoreId];
  if (mark !== null && !marked.includes(identity.storeId)) {
    throw new StorageException(
      "foreign",
      `${directory} contains files of two nodes (log of ${identity.nodeId}, mark of ` +
        `${mark.identity.nodeId}); nothing was changed: restore the matching files, or join as a ` +
        "new node",
    );
  }
  if (expected !== null) checkOwner(directory, identity, expected);
  return identity;
}

function checkOwner(directory: string, identity: Identity, expected: ExpectedOwner): void {
  const { clusterId, nodeId } = identity;
  if (clusterId === expected.clusterId && nodeId === expected.nodeId) return;
  throw new StorageException(
    "foreign",
    `${directory} belongs to node ${nodeId} of cluster ${clusterId}, not to ${expected.nodeId} of ` +
      `${expected.clusterId}; nothing was changed: start that node on it, or choose another directory`,
  );
}

/** What the files contain, and which parts can be trusted. */
type Survey = {
  readonly identity: Identity;
  readonly snapshot: SnapshotMeta | null;
  readonly scan: LogScan;
  readonly hardState: HardState | null;
  readonly damage: Damage | null;
  readonly damagedTerm: Term | null;
  /** The intact part, possibly everything, moves to a new file. */
  readonly isCorrupt: boolean;
};

function surveyLog(options: {
  readonly tables: LogTables;
  readonly mark: MarkFile;
  readonly identity: Identity;
  readonly isWalCut: boolean;
}): Survey {
  const { tables, mark, identity, isWalCut } = options;
  const snapshot = readSnapshot(tables);
  const scan = scanLog(tables, snapshot);
  const stored = tables.get("hard_state");
  const voted = higherVote(stored === "unreadable" ? null : stored, mark.current, snapshot);
  const fresh = isWalCut
    ? "wal-cut-short"
    : findDamage({ tables, mark: mark.current, scan, stored, hardState: voted });
  const hardState = clampCommit(voted, scan.last.index);
  const damagedBefore = mark.current?.damagedTerm ?? null;
  const term = hardState?.term ?? (0 as Term);
  return {
    identity,
    snapshot,
    scan,
    hardState,
    damage: fresh ?? (damagedBefore === null ? null : "not-yet-repaired"),
    damagedTerm: fresh === null ? damagedBefore : term,
    isCorrupt: scan.isBroken || !tables.isIntact(),
  };
}

/**
 * A log with a corrupt snapshot is unusable. If another voter can resend the data, the node can
 * still start and keep its promises.
 */
function isSnapshotLost(
  directory: string,
  { snapshot, scan, hardState, identity }: Survey,
): boolean {
  if (snapshot === null) return false;
  const commit = hardState?.commit ?? snapshot.index;
  const known = { snapshot, confEntries: scan.confEntries, lastIndex: scan.last.index };
  const { voters, votersOutgoing } = bootConf(known, commit).conf;
  if (![...voters, ...votersOutgoing].some((id) => id !== identity.peerId)) return false;
  return (
    findMismatch(snapshot, digestFileNow(snapshotPaths(directory, snapshot.id).whole)) !== null
  );
}

/** Keep the vote and discard the log. */
const withoutLog = (survey: Survey): Survey => ({
  ...survey,
  snapshot: null,
  scan: { base: ORIGIN, last: ORIGIN, termRuns: [], confEntries: [], isBroken: true },
  hardState: clampCommit(survey.hardState, ORIGIN.index),
  damage: "snapshot-lost",
  damagedTerm: survey.hardState?.term ?? (0 as Term),
  isCorrupt: true,
});

function readSnapshot(tables: LogTables): SnapshotMeta | null {
  const snapshot = tables.get("snapshot");
  const base = tables.get("base");
  // Only a log with a snapshot can start later. If there is none, the record's name is corrupt.
  const isForgotten = snapshot === null && base !== "unreadable" && (base?.index ?? 0) > 0;
  if (snapshot !== "unreadable" && !isForgotten) return snapshot;
  throw new StorageException(
    "corrupt",
    "the snapshot record in the log is unreadable: keep the directory, remove this node from " +
      "the cluster and join it again as a new node",
  );
}

/** The newer of the two votes, since either file may have lost data. */
function higherVote(
  stored: HardState | null,
  mark: Mark | null,
  snapshot: SnapshotMeta | null,
): HardState | null {
  if (mark === null || (mark.term === 0 && stored === null)) return stored;
  const commit = stored?.commit ?? snapshot?.index ?? (0 as Index);
  const marked = { term: mark.term, votedFor: mark.votedFor, commit };
  if (stored === null || mark.term > stored.term) return marked;
  const isVoteMissing = mark.term === stored.term && mark.votedFor !== NOBODY;
  return isVoteMissing ? marked : stored;
}

function clampCommit(hardState: HardState | null, lastIndex: Index): HardState | null {
  if (hardState === null || hardState.commit <= lastIndex) return hardState;
  return { ...hardState, commit: lastIndex };
}

function findDamage(found: {
  readonly tables: LogTables;
  readonly mark: Mark | null;
  readonly scan: LogScan;
  readonly stored: HardState | "unreadable" | null;
  readonly hardState: HardState | null;
}): Damage | null {
  const { tables, mark, scan, stored, hardState } = found;
  if (mark === null) return "no-mark";
  if (stored === "unreadable") return "hard-state-unreadable";
  if (scan.isBroken) return "chain-broken";
  if (!contains(tables, scan, mark.last)) return "mark-not-in-log";
  // SQLite commits first, so a newer vote in the mark means that SQLite lost data.
  if (stored?.term !== hardState?.term || stored?.votedFor !== hardState?.votedFor) {
    return "vote-behind-mark";
  }
  if ((hardState?.commit ?? 0) > scan.last.index) return "commit-beyond-log";
  return null;
}

function contains(tables: LogTables, scan: LogScan, position: Position): boolean {
  if (position.index === 0) return true;
  if (position.index === scan.base.index) return isSamePosition(position, scan.base);
  if (position.index < scan.base.index || position.index > scan.last.index) return false;
  const row = tables.row(position.index);
  if (row === null) return false;
  const { entry, chain } = row;
  return isSamePosition(position, { index: entry.index, term: entry.term, chain });
}

/**
 * Makes the findings of the open durable before anything else is written. Returns the tables to use
 * from now on, which are new if the file was corrupt.
 */
function settle(options: {
  readonly directory: string;
  readonly tables: LogTables;
  readonly mark: MarkFile;
  readonly survey: Survey;
}): LogTables {
  const { directory, tables, mark, survey } = options;
  const { identity, snapshot, hardState, damagedTerm, scan } = survey;
  const { base, last } = scan;
  const term = hardState?.term ?? (0 as Term);
  const votedFor = hardState?.votedFor ?? NOBODY;
  mark.write({ identity, term, votedFor, last, damagedTerm });
  if (survey.isCorrupt) {
    const good = { identity, snapshot, hardState, base, last, isAll: survey.damage === null };
    return rebuildLog(directory, tables, good);
  }
  tables.transact(() => {
    tables.deleteUpTo(base.index);
    tables.put("identity", identity);
    tables.put("base", base);
    if (hardState !== null) tables.put("hard_state", hardState);
  });
  // From here on, every frame in the WAL was written by this process (`countDurableFrames`).
  tables.checkpoint("TRUNCATE");
  return tables;
}

function toOpened(found: {
  readonly tables: LogTables;
  readonly mark: MarkFile;
  readonly survey: Survey;
}): OpenedLog {
  const { tables, mark, survey } = found;
  const { scan, isCorrupt: isRebuilt, ...known } = survey;
  const { snapshot, hardState, damage } = known;
  const { base, last, termRuns, confEntries } = scan;
  const boot: Boot = {
    hardState,
    snapshot,
    applied: snapshot?.index ?? (0 as Index),
    termRuns,
    confEntries,
    tail: readTail(tables, scan),
    lastIndex: last.index,
    damaged: damage !== null,
  };
  return { ...known, tables, mark, base, last, isRebuilt, boot };
}

function readTail(tables: LogTables, scan: LogScan): readonly Entry[] {
  const tail: Entry[] = [];
  let bytes = 0;
  for (const { entry } of tables.backwardsFrom(scan.last.index)) {
    bytes += entry.data.length;
    if (entry.index <= scan.base.index || bytes > TAIL_BYTES_MAX) break;
    tail.push(entry);
  }
  return tail.reverse();
}
