import { accessSync, constants, realpathSync } from "node:fs";
import { orNull, succeeds } from "../../lib/result.ts";
import { WORK_DIRECTORY } from "../../model/artifact-paths.ts";
import { matcherOf, SCANNED_MAX } from "../artifacts/collect-artifacts.ts";
import { type FoundEntry, JobDirectory } from "../files/job-directory.ts";

export type Search = {
  /** The job's directory. */
  readonly here: string;
  readonly patterns: readonly string[];
  /** The real paths of nl's own directories, which may lie inside the job's. */
  readonly sealed: readonly string[];
};

export type Found =
  | {
      readonly kind: "match";
      readonly entry: Extract<FoundEntry, { stats: unknown }>;
      readonly patterns: readonly string[];
    }
  /** A directory that may hold matches, and was not read to its end. */
  | { readonly kind: "unsearched"; readonly path: Buffer; readonly isWritable: boolean }
  /** A symbolic link where a pattern names a directory. */
  | { readonly kind: "link"; readonly path: Buffer };

/** Reads only the directories that can hold a match, and changes nothing. */
export async function* findMatches(search: Search, onEntry: () => void): AsyncGenerator<Found> {
  const real = orNull(() => realpathSync(search.here));
  using root = real === null ? null : orNull(() => JobDirectory.open(real));
  if (root === null) return yield { kind: "unsearched", path: Buffer.alloc(0), isWritable: true };
  const globs = search.patterns.map((glob) => ({ glob, ...matcherOf(glob, { workdir: "" }) }));
  const realPath = (path: Buffer): string => `${real === "/" ? "" : real}/${path}`;
  const isSealed = (path: Buffer): boolean => search.sealed.includes(realPath(path));
  const mayHoldMatches = (path: Buffer): boolean =>
    !isSealed(path) && globs.some((one) => one.mayMatchBelow(`${WORK_DIRECTORY}/${path}`));
  for await (const entry of root.files(SCANNED_MAX, mayHoldMatches)) {
    onEntry();
    const { path } = entry;
    if (!("stats" in entry)) {
      const isWritable = succeeds(() => accessSync(realPath(path), constants.W_OK));
      yield { kind: "unsearched", path, isWritable };
      continue;
    }
    if (isSealed(path)) continue;
    const matching = globs.filter(({ matches }) => matches(`${WORK_DIRECTORY}/${path}`));
    const patterns = matching.map(({ glob }) => glob);
    if (patterns.length > 0) yield { kind: "match", entry, patterns };
    else if (entry.kind === "link" && globs.some(({ glob }) => glob.startsWith(`${path}/`))) {
      yield { kind: "link", path };
    }
  }
}
