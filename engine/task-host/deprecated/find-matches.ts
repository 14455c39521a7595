import { accessSync, constants, realpathSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { orNull, succeeds } from "../../lib/result.ts";
import { artifactPattern, WORK_DIRECTORY } from "../../model/files/artifact-paths.ts";
import type { Match } from "../artifacts/file-tally.ts";
import { matcherOf, SCANNED_MAX } from "../artifacts/find-candidates.ts";
import { errorCode, type FoundEntry, JobDirectory } from "../files/job-directory.ts";

/**
 * Finds the artifacts in a job's own directory. It runs with the job's rights, and changes nothing.
 *
 * - A link is followed only where a pattern spells out its name, so a pattern bounds their number.
 * - No path leads into nl's own directories, whether through a link or not.
 * - A link that may hide matches is reported.
 *
 * For example, `out` and `out/old` are links to directories. The pattern `out/*.csv` follows `out`.
 * The pattern `out` follows it too, and has `out/old` as a link.
 */

export type Search = {
  /** The job's directory. */
  readonly here: string;
  readonly patterns: readonly string[];
  /** The real paths of nl's own directories, which may lie inside the job's. */
  readonly sealed: readonly string[];
};

export type Entry = Extract<FoundEntry, { stats: unknown }>;

export type Found =
  | (Match & { readonly kind: "match"; readonly isBehindLink: boolean })
  /** A directory that may hold matches, and was not read to its end. */
  | { readonly kind: "unsearched"; readonly path: Buffer; readonly isWritable: boolean }
  /** A link to a directory that only a wildcard of these patterns matches. */
  | { readonly kind: "link"; readonly path: Buffer; readonly patterns: readonly string[] }
  /** A link that cannot be followed. */
  | { readonly kind: "closed-link"; readonly path: Buffer };

type Link = Extract<Entry, { kind: "link" }>;

type Walk = Search & {
  readonly globs: readonly ReturnType<typeof globOf>[];
  readonly onEntry: () => void;
};

/** Reads only the directories that can hold a match. */
export function findMatches(search: Search, onEntry: () => void): AsyncGenerator<Found> {
  const walk = { ...search, globs: [...new Set(search.patterns)].map(globOf), onEntry };
  const real = orNull(() => realpathSync(search.here));
  return findBelow(walk, Buffer.alloc(0), real);
}

function globOf(glob: string) {
  const { matches, mayMatchBelow } = matcherOf(glob, { workdir: "" });
  const names = artifactPattern(glob, "").split("/").slice(2);
  const leadsTo = (path: Buffer): boolean => mayMatchBelow(`${WORK_DIRECTORY}/${path}`);
  const spellsOut = (path: Buffer): boolean => {
    const own = `${path}`.split("/");
    return names[own.length - 1] === own.at(-1) && leadsTo(path);
  };
  const has = (path: Buffer | string): boolean => matches(`${WORK_DIRECTORY}/${path}`);
  return { glob, has, leadsTo, spellsOut };
}

/** `start` is the directory as the patterns name it. */
async function* findBelow(walk: Walk, start: Buffer, real: string | null): AsyncGenerator<Found> {
  using root = real === null ? null : orNull(() => JobDirectory.open(real));
  if (real === null || root === null)
    return yield { kind: "unsearched", path: start, isWritable: true };
  const named = (path: Buffer): Buffer =>
    Buffer.concat([start, Buffer.from(start.length > 0 && path.length > 0 ? "/" : ""), path]);
  const isSealed = (path: Buffer): boolean => walk.sealed.includes(join(real, `${path}`));
  const enters = (path: Buffer): boolean =>
    !isSealed(path) && walk.globs.some(({ leadsTo }) => leadsTo(named(path)));
  for await (const entry of root.files(SCANNED_MAX, enters)) {
    walk.onEntry();
    if (!isSealed(entry.path)) yield* examine(walk, { ...entry, path: named(entry.path) });
  }
}

async function* examine(walk: Walk, entry: FoundEntry): AsyncGenerator<Found> {
  const { path } = entry;
  const whole = `${walk.here}/${path}`;
  if (!("stats" in entry)) {
    const isWritable = succeeds(() => accessSync(whole, constants.W_OK));
    return yield { kind: "unsearched", path, isWritable };
  }
  if (entry.kind !== "link" || isAlias(walk, entry)) return yield* ifMatch(walk, entry);
  if (walk.globs.some(({ spellsOut }) => spellsOut(path))) return yield* follow(walk, entry);
  yield* ifMatch(walk, entry);
  const patterns = walk.globs.filter(({ leadsTo }) => leadsTo(path)).map(({ glob }) => glob);
  if (patterns.length > 0 && orNull(() => statSync(whole))?.isDirectory())
    yield { kind: "link", path, patterns };
}

function* ifMatch({ globs }: Walk, entry: Entry, isBehindLink = false): Generator<Found> {
  const patterns = globs.filter(({ has }) => has(entry.path)).map(({ glob }) => glob);
  if (patterns.length > 0) yield { kind: "match", entry, patterns, isBehindLink };
}

/** An artifact that links to another one stays a link, as it does in a sandbox. */
function isAlias({ globs }: Walk, { path, target }: Link): boolean {
  const resolved = join(dirname(`${path}`), `${target}`);
  if (`${target}`.startsWith("/") || resolved.split("/")[0] === "..") return false;
  return [path, resolved].every((one) => globs.some(({ has }) => has(one)));
}

async function* follow(walk: Walk, link: Link): AsyncGenerator<Found> {
  const { path } = link;
  const closed = { kind: "closed-link", path } as const;
  let real: string;
  try {
    real = realpathSync(`${walk.here}/${path}`);
  } catch (error) {
    // A link to nothing hides no file.
    return errorCode(error) === "ENOENT" ? yield* ifMatch(walk, link) : yield closed;
  }
  if (walk.sealed.some((own) => `${real}/`.startsWith(`${own}/`))) return yield closed;
  using parent = orNull(() => JobDirectory.open(dirname(real)));
  if (parent === null) return yield closed;
  // The target has no entry if it is a device or a pipe.
  const entry = (await parent.find(basename(real))) ?? link;
  if ("stats" in entry) yield* ifMatch(walk, { ...entry, path }, true);
  if (entry.kind === "directory") yield* findBelow(walk, path, real);
}
