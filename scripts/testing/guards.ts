import { dirname } from "node:path";
import { NODE_CODE, PRESENTATION } from "./guarded-paths.ts";
import { moduleGraph } from "./import-graph.ts";
import type { Part } from "./parts.ts";
import { ROOT } from "./repository.ts";
import { isTestFile } from "./tiers.ts";

export type Guard = (path: string) => boolean;

/** A part, or some of its files, and the first changed path that requires the run. */
export type Repetition = { readonly part: Part; readonly cause: string };

/** The dependencies, and the version of Bun. */
const OF_EVERY_PART = ["bun.lock", "scripts/bun"];

const DOCUMENT_OR_FAKE = /\.md$|\/testing\//;
const TEST_CODE = /^(scripts|tests)\/|\/testing\//;

/**
 * What must run again after these paths have changed. Null if an earlier pass still counts.
 *
 * For example, a fix in `engine/replica` repeats the soak, and one in `cmd/slurm` repeats only the
 * two files of `integrations` that test Slurm. The nightly run finds what this selection misses.
 */
export function repetitionOf(part: Part, changed: readonly string[]): Repetition | null {
  const cause = changed.find(guardOf(part));
  if (cause !== undefined) return { part, cause };
  if (part.kind !== "files" || part.areas === undefined) return null;
  const { areas } = part;
  const due = part.paths().flatMap((file) => {
    const path = changed.find(anyOf([file, ...(areas[file] ?? [])]));
    return path === undefined ? [] : { file, cause: path };
  });
  if (due[0] === undefined) return null;
  const paths = due.map(({ file }) => file);
  return { part: { ...part, paths: () => paths, isPartial: true }, cause: due[0].cause };
}

/**
 * Whether a change to the path could end a failure of the part. This covers more than the part
 * guards: a fix in `engine/leader` voids no pass of the soak, but it can be the fix of a leak.
 */
export function mayFix(part: Part, path: string): boolean {
  if (path.endsWith(".md")) return false;
  if (anyOf(NODE_CODE)(path) && !anyOf(PRESENTATION)(path)) return true;
  return (
    anyOf(part.alsoRuns ?? [])(path) ||
    isTestCodeOf(part)(path) ||
    repetitionOf(part, [path]) !== null
  );
}

/** What the part starts, the test code that this imports, and the programs and data next to that. */
export function isTestCodeOf(part: Part): Guard {
  const { imports, importers } = moduleGraph(ROOT);
  const reached = new Set(startedBy(part));
  // Iterating over a set also visits what is added meanwhile.
  for (const path of reached) {
    for (const target of imports.get(path) ?? []) if (TEST_CODE.test(target)) reached.add(target);
  }
  const directories = new Set([...reached].filter((one) => one.startsWith("tests/")).map(dirname));
  return (path) =>
    reached.has(path) ||
    (directories.has(dirname(path)) && !importers.has(path) && !isTestFile(path));
}

/** A directory ends with a slash, and does not cover its documents, tests and fakes. The rest are globs. */
export function matcherOf(pattern: string): Guard {
  if (pattern.endsWith("/")) {
    return (path) => path.startsWith(pattern) && !DOCUMENT_OR_FAKE.test(path) && !isTestFile(path);
  }
  const glob = new Bun.Glob(pattern);
  return (path) => glob.match(path);
}

/** The paths that repeat the whole part. A part of CI guards everything. */
function guardOf(part: Part): Guard {
  if (part.guards === undefined) return () => true;
  const hasAreas = part.kind === "files" && part.areas !== undefined;
  return anyOf([...OF_EVERY_PART, ...part.guards, ...(hasAreas ? [] : startedBy(part))]);
}

const startedBy = (part: Part): readonly string[] =>
  part.kind === "files" ? part.paths() : part.words.slice(0, 1);

function anyOf(patterns: readonly string[]): Guard {
  const matchers = patterns.map(matcherOf);
  return (path) => matchers.some((matches) => matches(path));
}
