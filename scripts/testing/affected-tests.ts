import { basename, dirname } from "node:path";
import { type Importers, moduleGraph, type Sources } from "./import-graph.ts";
import { repositoryFiles } from "./repository.ts";
import { isTestFile } from "./tiers.ts";

const MODULE = /\.tsx?$/;

/** A file elsewhere matters only to the modules that name it. */
const SOURCE_DIRECTORY = /^(cmd|engine|proto|scripts|tests|tui)\//;

/** These read the whole tree as text, so every change affects them. */
const TREE_RULES = /^tests\/[^/]+\.test\.ts$/;

/** Every test depends on these, without importing or naming them. */
const GLOBAL_INPUTS = [
  ...["bun.lock", "bunfig.toml", "package.json", "tsconfig.json", "scripts/bun"],
  ...["scripts/build.ts", "tests/support/preload.ts"],
];

/**
 * The test files that depend on the changed paths. A file that nothing imports counts as part of
 * each module that names it. A changed source file of unknown use affects every test.
 */
export function affectedTests(root: string, changed: readonly string[]): readonly string[] {
  const { sources, importers } = moduleGraph(root);
  const tests = repositoryFiles(root).filter(isTestFile);
  if (changed.some((path) => GLOBAL_INPUTS.includes(path))) return tests;
  const reached = new Set(changed);
  // Iterating over a set also visits what is added meanwhile.
  for (const path of reached) {
    const users = usersOf(path, sources, importers);
    if (users.length === 0 && isData(path) && SOURCE_DIRECTORY.test(path)) return tests;
    for (const user of users) reached.add(user);
  }
  return tests.filter((path) => reached.has(path) || TREE_RULES.test(path));
}

function usersOf(path: string, sources: Sources, importers: Importers): readonly string[] {
  const importing = importers.get(path) ?? [];
  const isOnlyImported = isTestFile(path) || (MODULE.test(path) && importing.length > 0);
  return isOnlyImported ? importing : [...importing, ...readersOf(path, sources)];
}

function readersOf(path: string, sources: Sources): readonly string[] {
  return [...sources.keys()].filter((reader) => {
    // Comments in the source cite documents, but only tests read them.
    if (path.endsWith(".md") && !isTestFile(reader) && !reader.startsWith("tests/")) return false;
    return names(sources.get(reader) ?? "", path);
  });
}

/** Whether a module has a string that ends with the file's name, or with a data file's directory. */
function names(source: string, path: string): boolean {
  const directory = dirname(path).split("/").slice(-2).join("/");
  const isListed = isData(path) && directory.includes("/");
  // A name such as "run" is too common to identify a file.
  const file = basename(path).includes(".") ? basename(path) : path;
  return [file, ...(isListed ? [directory] : [])].some((name) =>
    [`"${name}"`, `/${name}"`].some((text) => source.includes(text)),
  );
}

function isData(path: string): boolean {
  return !MODULE.test(path) && !path.endsWith(".md");
}
