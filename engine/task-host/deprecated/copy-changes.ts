import { isUtf8 } from "node:buffer";
import { closeSync, fstatSync, futimesSync, readSync, unlinkSync, writeFileSync } from "node:fs";
import { succeeds } from "../../lib/result.ts";
import { lackOfSpace } from "../../model/blobs/store-limits.ts";
import { measureFreeBytes } from "../../storage/disk/free-space.ts";
import { closing } from "../../storage/small-files/closing.ts";
import {
  type Cause,
  FILES_MAX,
  type Gaps,
  markUsed,
  noGaps,
} from "../artifacts/collect-artifacts.ts";
import { countFile, countsFor, type Match } from "../artifacts/file-tally.ts";
import { type Creation, errorCode, JobDirectory } from "../files/job-directory.ts";
import { syncInSteps } from "../files/sync-in-steps.ts";
import { versionOf } from "./file-origin.ts";
import { type Entry, type Found, findMatches, type Search } from "./find-matches.ts";
import { hereNotes } from "./here-notes.ts";
import { keyOf, SortedMatches, type Sorting } from "./sort-matches.ts";

export type Copying = Search &
  Sorting & {
    readonly reportsFiles?: boolean | undefined;
    /** An empty directory that only this process can reach. */
    readonly target: string;
    readonly limitBytes: number;
    readonly minFreeBytes: number;
    /** Called often, with the bytes copied so far. */
    readonly onProgress: (bytes: number) => void;
  };

type Omission = Cause | "unreadable";

type Copy = Copying & {
  readonly directory: JobDirectory;
  readonly chunk: Buffer;
  readonly sorted: SortedMatches;
  readonly total: { bytes: number; files: number; others: number };
};

const CHUNK_BYTES = 1024 * 1024;
const DISK_FULL: readonly string[] = ["ENOSPC", "EDQUOT"];
/** The owner applies only to an account that is root. */
const CREATION: Creation = { owner: { uid: 0, gid: 0 }, directoryMode: 0o755 };

/** Copies the matches that are the job's work. Returns what the copy lacks. */
export async function copyChanges(copying: Copying): Promise<Gaps> {
  const { patterns, onProgress } = copying;
  using directory = JobDirectory.open(copying.target);
  const total = { bytes: 0, files: 0, others: 0 };
  const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
  const copy: Copy = { ...copying, directory, total, chunk, sorted: new SortedMatches(copying) };
  const gaps = noGaps(patterns);
  const unwritten = new Set(patterns);
  const directories: Entry[] = [];
  for await (const found of findMatches(copying, () => onProgress(total.bytes))) {
    if (found.kind !== "match") {
      noteObstacle(found, copy, gaps);
      continue;
    }
    const { entry } = found;
    markUsed(gaps.unused, entry, found.patterns);
    if (entry.kind === "directory") directories.push(entry);
    if (!isOwnWork(copy, found, gaps)) continue;
    markUsed(unwritten, entry, found.patterns);
    const omission = await copyEntry(copy, entry).catch(causeOfFullDisk);
    if (omission !== null) countFile(gaps.tally, found, "skipped");
    noteOmission(`${entry.path}`, omission, gaps);
  }
  // Last, because creating an entry needs a writable directory. Unchanged ones may have no copy.
  for (const { path, stats } of directories.toReversed()) {
    succeeds(() => directory.finishDirectory(path, stats.mode, stats.mtimeMs));
  }
  const stale = [...unwritten.difference(gaps.unused)];
  const { report, untraced } = copy.sorted;
  if (untraced !== undefined) noteOmission(untraced, "untraced", gaps);
  return { ...gaps, report, notes: hereNotes(report.groups, stale, copying) };
}

function noteObstacle(found: Exclude<Found, { kind: "match" }>, copy: Copy, gaps: Gaps): void {
  if (found.kind === "unsearched") {
    // The job has written nothing to a directory that is closed to it, such as lost+found.
    if (found.isWritable || !copy.before.unsearched.has(keyOf(found))) gaps.unsearched += 1;
  } else if (found.kind === "link") {
    copy.sorted.name("link", found.path);
    for (const pattern of found.patterns) countsFor(gaps.tally, pattern).linkCount += 1;
  } else noteOmission(`${found.path}`, "link", gaps);
}

/** Also counts the match for the report. */
function isOwnWork({ sorted }: Copy, match: Match, { tally }: Gaps): boolean {
  const origin = sorted.add(match.entry);
  countFile(tally, match, origin === "written" || origin === "unchanged" ? origin : "leftover");
  return origin === "written" || origin === "resumed";
}

function noteOmission(name: string, cause: Omission | null, gaps: Gaps): void {
  if (cause === "unreadable") gaps.unreadable.push(name);
  else if (cause !== null) gaps.leftOut.getOrInsert(cause, { count: 0, name }).count += 1;
}

function causeOfFullDisk(error: unknown): Cause {
  if (DISK_FULL.includes(errorCode(error))) return "space";
  throw error;
}

/** Returns why the entry is left out, or null. */
async function copyEntry(copy: Copy, entry: Entry): Promise<Omission | null> {
  const { directory, total, before } = copy;
  if (!isUtf8(entry.path)) return "other";
  if (isBelow(keyOf(entry), before.unsearched)) return "unknown";
  if (entry.kind !== "file") {
    if (total.others >= FILES_MAX) return "count";
    total.others += 1;
    if (entry.kind === "link") directory.createSymlink(entry.path, CREATION, entry.target);
    else directory.makeDirectory(entry.path, CREATION);
    return null;
  }
  if (total.bytes + entry.stats.size > copy.limitBytes) return "size";
  if (total.files >= FILES_MAX) return "count";
  const source = entry.open();
  if (source === null) return "unreadable";
  using _file = closing(source);
  return await copyFile(copy, entry, source);
}

function isBelow(path: string, directories: ReadonlySet<string>): boolean {
  if (directories.size === 0) return false;
  return path.split("/").some((_, i, names) => directories.has(names.slice(0, i).join("/")));
}

/** A file is copied whole or not at all. */
async function copyFile(copy: Copy, { path, stats }: Entry, source: number): Promise<Cause | null> {
  const { total, chunk } = copy;
  const fd = copy.directory.createFile(path, CREATION, stats.mode);
  let isWhole = false;
  try {
    const onWritten = syncInSteps(fd, stats.size);
    for (let at = 0; at < stats.size; ) {
      // Other jobs use the same disk meanwhile.
      if (!hasSpace(copy, total.bytes + stats.size, total.bytes + at)) return "space";
      const length = readSync(source, chunk, 0, Math.min(chunk.length, stats.size - at), at);
      if (length === 0) return "other";
      writeFileSync(fd, chunk.subarray(0, length));
      await onWritten(length);
      at += length;
      copy.onProgress(total.bytes + at);
    }
    if (versionOf(fstatSync(source)) !== versionOf(stats)) return "other";
    futimesSync(fd, stats.mtimeMs / 1000, stats.mtimeMs / 1000);
    Object.assign(total, { bytes: total.bytes + stats.size, files: total.files + 1 });
    isWhole = true;
    return null;
  } finally {
    closeSync(fd);
    if (!isWhole) unlinkSync(`${copy.target}/${path}`);
  }
}

function hasSpace(
  { target, minFreeBytes }: Copy,
  sizeBytes: number,
  writtenBytes: number,
): boolean {
  const spareBytes = (): number => (measureFreeBytes(target) ?? Infinity) - minFreeBytes;
  return lackOfSpace(sizeBytes, writtenBytes, spareBytes) === null;
}
