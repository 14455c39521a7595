import { isUtf8 } from "node:buffer";
import { chmodSync, mkdirSync, writeFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { cleanLine } from "../../lib/clean-text.ts";
import { succeeds } from "../../lib/result.ts";
import {
  artifactName,
  artifactPattern,
  leavesFiles,
  resultName,
  STDOUT_RESULT_NAME,
} from "../../model/artifact-paths.ts";
import { skippedNote, unsavedNote } from "../../model/blobs/omitted-artifacts.ts";
import { type JobSpec, RESULT_VARIABLE_BYTES_MAX } from "../../model/job-spec.ts";
import { type FoundEntry, JobDirectory } from "../files/job-directory.ts";
import { artifactDirectories } from "./artifact-directories.ts";
import { ARTIFACTS_INDEX, type ArtifactFile, ENTRIES_INDEX } from "./artifact-index.ts";

const BYTES_MAX = 1024 ** 3;
const FILES_MAX = 10_000;
/** Limit on the entries scanned, so that a task cannot keep its host busy. */
const SCANNED_MAX = 1_000_000;
const NAMES_MAX = 3;

type FinishedTask = {
  /** The task's directory. */
  readonly directory: string;
  /** The task's output directory. Artifacts count towards the output quota. */
  readonly target: string;
  /** Files that a failed task did not write are a consequence, and would be read as the cause. */
  readonly hasFailed?: boolean;
  /**
   * If set, only this user's files are collected. A task without a sandbox can link or move a file
   * that it cannot read into its directory.
   */
  readonly ownerId?: number;
};

export type Collected = {
  /** A message about missing artifacts, or empty. The jobs that need them fail. */
  readonly note: string;
  /** An artifact exists but cannot be read, which fails the job itself. */
  readonly hasUnreadable: boolean;
};

/**
 * Moves a task's artifacts to its output directory after all its processes have exited.
 * `printedResult` is the JSON of a result from standard output.
 */
export async function collectArtifacts(
  spec: JobSpec,
  task: FinishedTask,
  printedResult: string | null = null,
): Promise<Collected> {
  if (!leavesFiles(spec)) return { note: "", hasUnreadable: false };
  try {
    mkdirSync(task.target, { recursive: true, mode: 0o700 });
    const collected = await collect(spec, task, printedResult);
    for (const { source } of artifactDirectories(spec, task.directory)) {
      // The other files here are not needed. What remains is removed with the task.
      await JobDirectory.remove(source).catch(() => undefined);
    }
    return collected;
  } catch (error) {
    return { note: unsavedNote(String(error)), hasUnreadable: false };
  }
}

async function collect(
  spec: JobSpec,
  task: FinishedTask,
  printedResult: string | null,
): Promise<Collected> {
  const { target, hasFailed } = task;
  const kept: Kept = { files: [], others: [], bytes: 0 };
  if (printedResult !== null) kept.files.push(await writeResult(target, printedResult));
  const gaps: Gaps = {
    unused: new Set(spec.artifacts),
    unreadable: [],
    foreign: [],
    leftOut: 0,
    unsearched: 0,
  };
  for await (const { entry, name } of readableMatches(spec, task, gaps)) {
    if (!(await keep(kept, entry, { name, target }))) gaps.leftOut += 1;
  }
  if (kept.others.length > 0) writeIndex(join(target, ENTRIES_INDEX), kept.others);
  writeIndex(join(target, ARTIFACTS_INDEX), kept.files);
  if (hasFailed) gaps.unused.clear();
  const notes = [...whatIsMissing(gaps), ...largeResult(spec, kept.files)];
  return {
    note: notes.join("; "),
    hasUnreadable: gaps.unreadable.length + gaps.foreign.length > 0,
  };
}

/** Handing a small write to another thread would cost more than the write. */
const writeIndex = (path: string, entries: readonly ArtifactFile[]): void =>
  writeFileSync(path, JSON.stringify(entries), { mode: 0o600 });

/** What a collection lacks. */
type Gaps = {
  /** The patterns without a match. */
  readonly unused: Set<string>;
  readonly unreadable: string[];
  readonly foreign: string[];
  leftOut: number;
  unsearched: number;
};

type Match = { readonly entry: Extract<FoundEntry, { stats: unknown }>; readonly name: string };

/** The entries that match a pattern. Records in `gaps` what it cannot read or find. */
async function* readableMatches(
  spec: JobSpec,
  { directory, ownerId }: FinishedTask,
  gaps: Gaps,
): AsyncGenerator<Match> {
  const globs = spec.artifacts.map((glob) => ({ glob, ...matcherOf(glob, spec) }));
  const mayContain = ({ kind }: FoundEntry, path: string): boolean =>
    kind !== "file" && globs.some(({ mayMatchBelow }) => mayMatchBelow(path));
  for await (const { entry, path } of entriesIn(spec, directory)) {
    const matching = globs.filter(({ matches }) => matches(path));
    const mayContainMatches = mayContain(entry, path);
    if (!("stats" in entry)) {
      gaps.unsearched += Number(mayContainMatches);
      continue;
    }
    const isMatch = matching.length > 0;
    for (const { glob } of matching) gaps.unused.delete(glob);
    const name = artifactName(path, spec.workdir);
    if ((isMatch || mayContainMatches) && !isReadable(entry)) gaps.unreadable.push(name);
    else if (isMatch) yield* unlessForeign({ entry, name }, ownerId, gaps);
  }
}

function* unlessForeign(match: Match, ownerId: number | undefined, gaps: Gaps): Generator<Match> {
  if (ownerId === undefined || match.entry.stats.uid === ownerId) yield match;
  else gaps.foreign.push(match.name);
}

const isReadable = (entry: Match["entry"]): boolean =>
  entry.kind === "link" || entry.makeReadable();

function unreadableNote(names: readonly string[], remedy: string): readonly string[] {
  if (names.length === 0) return [];
  const listed = names.length > NAMES_MAX ? [...names.slice(0, NAMES_MAX), "…"] : names;
  return [skippedNote(names.length, `nl cannot read ${cleanLine(listed.join(", "))}: ${remedy}`)];
}

type Kept = { readonly files: ArtifactFile[]; readonly others: ArtifactFile[]; bytes: number };

async function writeResult(target: string, json: string): Promise<ArtifactFile> {
  const file = "artifact-0";
  await writeFile(join(target, file), json, { mode: 0o600 });
  const head = { path: STDOUT_RESULT_NAME, executable: false, mode: 0o644, modifiedAt: Date.now() };
  return { ...head, file, sizeBytes: Buffer.byteLength(json) };
}

/** Returns false if the entry is left out. A link is kept as a link, and never followed. */
async function keep(
  kept: Kept,
  entry: Match["entry"],
  { name: path, target }: { readonly name: string; readonly target: string },
): Promise<boolean> {
  const { size, mode, mtimeMs } = entry.stats;
  const modifiedAt = Math.max(0, Math.floor(mtimeMs));
  const head = { path, executable: (mode & 0o100) !== 0, mode: mode & 0o777, modifiedAt };
  if (!isUtf8(entry.path)) return false;
  if (entry.kind !== "file") {
    return keepOther(kept, head, entry.kind === "link" ? entry.target : null);
  }
  const file = `artifact-${kept.files.length}`;
  const fits = kept.bytes + size <= BYTES_MAX && kept.files.length < FILES_MAX;
  if (!fits || !(await entry.moveTo(join(target, file)))) return false;
  kept.bytes += size;
  kept.files.push({ ...head, file, sizeBytes: size });
  return true;
}

/** A directory, or a link to `target`. */
function keepOther(
  { others }: Kept,
  head: Omit<ArtifactFile, "file" | "sizeBytes">,
  target: Buffer | null,
): boolean {
  if (others.length >= FILES_MAX || (target !== null && !isUtf8(target))) return false;
  const other = { ...head, file: "", sizeBytes: 0 };
  if (target === null) others.push({ ...other, kind: "directory" });
  else others.push({ ...other, kind: "link", target: target.toString() });
  return true;
}

function largeResult(spec: JobSpec, kept: readonly ArtifactFile[]): readonly string[] {
  const name = resultName(spec);
  const sizeBytes = kept.find(({ path }) => path === name)?.sizeBytes ?? 0;
  const received = spec.artifacts.length > 0 ? "the file but no" : "no";
  return sizeBytes > RESULT_VARIABLE_BYTES_MAX
    ? [`result: over 64 KiB, so dependent jobs get ${received} NL_RESULT variable`]
    : [];
}

function whatIsMissing({
  unused,
  unreadable,
  foreign,
  leftOut,
  unsearched,
}: Gaps): readonly string[] {
  // Omissions come first, because a long detail is cut off.
  const notes = [
    ...unreadableNote(unreadable, "make artifacts readable with chmod a+rX"),
    ...unreadableNote(foreign, "copy the files of other users instead of linking or moving them"),
  ];
  const why = `over 1 GiB or ${FILES_MAX} files, or a name that is not UTF-8`;
  if (leftOut > 0) notes.push(skippedNote(leftOut, why));
  if (unsearched > 0) {
    notes.push(skippedNote(unsearched, "directories that are unreadable, too deep or too large"));
  }
  if (unused.size > 0) notes.push(`artifacts: no files match ${[...unused].join(", ")}`);
  return notes;
}

/** A matching directory includes all its contents. */
function matcherOf(glob: string, { workdir }: JobSpec) {
  const pattern = artifactPattern(glob, workdir);
  const [whole, below] = [new Bun.Glob(pattern), new Bun.Glob(`${pattern}/**`)];
  const leading = leadingSegments(pattern);
  return {
    matches: (path: string): boolean => whole.match(path) || below.match(path),
    mayMatchBelow: (directory: string): boolean =>
      directory.split("/").every((name, i) => name === "" || (leading[i]?.match(name) ?? true)),
  };
}

/** The segments of a pattern before the first that may span several directories. */
function leadingSegments(pattern: string): readonly Bun.Glob[] {
  const segments = pattern.split("/");
  const end = segments.findIndex((segment) => /\*\*|\{[^}]*$|^!/.test(segment));
  return (end < 0 ? segments : segments.slice(0, end)).map((segment) => new Bun.Glob(segment));
}

type Found = { readonly entry: FoundEntry; readonly path: string };

/** `path` is as the task sees it. */
async function* entriesIn(spec: JobSpec, directory: string): AsyncGenerator<Found> {
  for (const { source, target } of artifactDirectories(spec, directory)) {
    // The job may have changed the mode of /work itself.
    succeeds(() => chmodSync(source, 0o700));
    using directory = JobDirectory.open(source);
    for await (const entry of directory.files(SCANNED_MAX)) {
      yield { entry, path: `${target}/${entry.path}` };
    }
  }
}
