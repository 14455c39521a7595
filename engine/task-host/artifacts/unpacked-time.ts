import {
  appendFileSync,
  existsSync,
  lstatSync,
  readdirSync,
  readFileSync,
  type Stats,
  statSync,
} from "node:fs";
import { join } from "node:path";
import type { JobSpec } from "../../model/job-spec.ts";
import { candidatesIn } from "./find-candidates.ts";

/**
 * An artifact pattern can match a file of the upload, which is not the job's work. The change
 * time (ctime) separates the two, because no job can set it. A file records when unpacking ended: it
 * has the clock of the file system, and outlives the task host.
 */

const MARK = "unpacked";
/** Lists the unchanged files of the upload whose ctime nl has changed after the task's end. */
const MOVED = "unpacked-moved";
/** With a coarser clock, the last files of the upload count as changed. */
const TICK_MILLIS_MAX = 50;

const mayKeepUpload = ({ artifacts, upload }: JobSpec): boolean =>
  upload !== "" && artifacts.length > 0;

/**
 * `directory` is the task's directory. Call it again if the files move or change their owner before
 * the task starts.
 */
export async function recordUnpackedTime(spec: JobSpec, directory: string): Promise<void> {
  if (!mayKeepUpload(spec)) return;
  const mark = (): number | null => {
    appendFileSync(join(directory, MARK), ".");
    return unpackedTime(spec, directory);
  };
  // That clock advances in ticks, and the last file of the upload must be older than the mark.
  const first = mark();
  for (let waited = 0; waited < TICK_MILLIS_MAX && mark() === first; waited++) await Bun.sleep(1);
}

/** Call it before the entries of `work` move after the task's end, which changes their ctime. */
export function recordUnchangedEntries(spec: JobSpec, directory: string, work: string): void {
  const unpackedAt = unpackedTime(spec, directory);
  if (unpackedAt === null) return;
  const unchanged = readdirSync(work, "buffer")
    .map((name) => lstatSync(Buffer.concat([Buffer.from(`${work}/`), name])))
    .filter(({ ctimeMs }) => ctimeMs < unpackedAt);
  listUnchanged(directory, unchanged);
}

/**
 * Call it before the task's files change their owner after its end, which changes every ctime.
 * Returns false if a match may be in a directory that nl cannot read. A further call adds to the list.
 */
export async function recordUnchangedMatches(spec: JobSpec, directory: string): Promise<boolean> {
  const unpackedAt = unpackedTime(spec, directory);
  if (unpackedAt === null) return true;
  const unchanged: Stats[] = [];
  let isComplete = true;
  for await (const { entry, patterns, mayContainMatches } of candidatesIn(spec, directory)) {
    const isMatch = patterns.length > 0;
    if (!("stats" in entry)) isComplete &&= !isMatch && !mayContainMatches;
    else if (isMatch && entry.stats.ctimeMs < unpackedAt) unchanged.push(entry.stats);
  }
  listUnchanged(directory, unchanged);
  return isComplete;
}

/** Recognizes the unchanged files of the upload. Null if no artifact can be one. */
export function uploadMatcher(
  spec: JobSpec,
  directory: string,
): ((stats: Stats) => boolean) | null {
  const unpackedAt = unpackedTime(spec, directory);
  if (unpackedAt === null) return null;
  const list = join(directory, MOVED);
  const moved = new Set(existsSync(list) ? readFileSync(list, "utf8").split("\n") : []);
  return (stats) => stats.ctimeMs < unpackedAt || moved.has(identityOf(stats));
}

function listUnchanged(directory: string, files: readonly Stats[]): void {
  appendFileSync(join(directory, MOVED), files.map((one) => `${identityOf(one)}\n`).join(""));
}

/** A number cannot hold every inode number exactly. */
const identityOf = ({ ino, mtimeMs }: Stats): string => `${ino} ${mtimeMs}`;

function unpackedTime(spec: JobSpec, directory: string): number | null {
  if (!mayKeepUpload(spec)) return null;
  return statSync(join(directory, MARK), { throwIfNoEntry: false })?.ctimeMs ?? null;
}
