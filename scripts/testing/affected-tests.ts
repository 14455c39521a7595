import { readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { findImporters, withImporters } from "./import-graph.ts";
import { repositoryFiles } from "./repository.ts";
import { isTestFile } from "./tiers.ts";

const MODULE = /\.tsx?$/;

/** These read the whole tree as text, so every change affects them. */
const TREE_RULES = /^tests\/[^/]+\.test\.ts$/;

/** Every test depends on these, without importing or naming them. */
const GLOBAL_INPUTS = [
  ...["bun.lock", "bunfig.toml", "package.json", "tsconfig.json", "scripts/bun"],
  ...["scripts/build.ts", "tests/support/preload.ts"],
];

/**
 * The test files that depend on the changed paths through imports. A file that is opened by name
 * counts as part of each module that names it. A file of unknown use affects every test.
 */
export function affectedTests(root: string, changed: readonly string[]): readonly string[] {
  const paths = repositoryFiles(root);
  const tests = paths.filter(isTestFile);
  const modules = paths.filter((path) => MODULE.test(path));
  const importers = findImporters(root, modules);
  const users = changed.map((path) => {
    if (GLOBAL_INPUTS.includes(path)) return null;
    if (MODULE.test(path) && (isTestFile(path) || importers.has(path))) return [];
    const readers = modules.filter((one) => names(readFileSync(join(root, one), "utf8"), path));
    // Comments in the source cite documents, but only tests read them.
    if (path.endsWith(".md")) return readers.filter((one) => isTestFile(one) || /^tests/.test(one));
    return readers.length > 0 || MODULE.test(path) || importers.has(path) ? readers : null;
  });
  if (users.includes(null)) return tests;
  const reached = withImporters(importers, [...changed, ...users.flatMap((one) => one ?? [])]);
  return tests.filter((path) => reached.has(path) || TREE_RULES.test(path));
}

/** A module names a data file, or the directory in which it finds it. */
function names(source: string, path: string): boolean {
  const directory = dirname(path).split("/").slice(-2).join("/");
  const isData = !MODULE.test(path) && !path.endsWith(".md") && directory.includes("/");
  return source.includes(basename(path)) || (isData && source.includes(`${directory}"`));
}
