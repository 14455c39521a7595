import { chmodSync } from "node:fs";
import { succeeds } from "../../lib/result.ts";
import { artifactName, artifactPattern } from "../../model/files/artifact-paths.ts";
import { keptPatterns } from "../../model/files/outputs.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { type FoundEntry, JobDirectory } from "../files/job-directory.ts";
import { artifactDirectories } from "./artifact-directories.ts";
import { outputsEntries } from "./outputs-directory.ts";

/** An entry that a task has left. It is an artifact if it has a pattern. */
type Candidate = {
  readonly entry: FoundEntry;
  /** The name under which it would be stored. */
  readonly name: string;
  readonly patterns: readonly string[];
  readonly mayContainMatches: boolean;
};

/** Limit on the entries scanned, so that a task cannot keep its host busy. */
export const SCANNED_MAX = 1_000_000;

/** `directory` has the task's files. */
export const candidatesIn = (spec: JobSpec, directory: string): AsyncGenerator<Candidate> =>
  spec.outputs ? inOutputs(spec, directory) : inSandbox(spec, directory);

async function* inOutputs(spec: JobSpec, directory: string): AsyncGenerator<Candidate> {
  const patterns = keptPatterns(spec);
  for await (const entry of outputsEntries(spec, directory, SCANNED_MAX)) {
    yield {
      entry,
      name: `${entry.path}` || ".",
      patterns,
      mayContainMatches: entry.kind !== "file",
    };
  }
}

async function* inSandbox(spec: JobSpec, taskDirectory: string): AsyncGenerator<Candidate> {
  const globs = [...new Set(spec.artifacts)].map((glob) => ({ glob, ...matcherOf(glob, spec) }));
  for (const { source, target } of artifactDirectories(spec, taskDirectory)) {
    // The job may have changed the mode of /work itself.
    succeeds(() => chmodSync(source, 0o700));
    using directory = JobDirectory.open(source);
    for await (const entry of directory.files(SCANNED_MAX)) {
      const path = `${target}/${entry.path}`;
      yield {
        entry,
        name: artifactName(path, spec.workdir),
        patterns: globs.filter(({ matches }) => matches(path)).map(({ glob }) => glob),
        mayContainMatches:
          entry.kind !== "file" && globs.some(({ mayMatchBelow }) => mayMatchBelow(path)),
      };
    }
  }
}

/** A matching directory includes all its contents. */
export function matcherOf(glob: string, { workdir }: Pick<JobSpec, "workdir">) {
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
