import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { orNull } from "../../engine/lib/result.ts";
import { repositoryFiles } from "./repository.ts";

/** Maps a file to the modules that import it, statically or on demand. Types do not count. */
export type Importers = ReadonlyMap<string, readonly string[]>;

/** Maps a module to the files that it imports. */
export type Imports = ReadonlyMap<string, readonly string[]>;

/** The text of each module, by its path. */
export type Sources = ReadonlyMap<string, string>;

export type ModuleGraph = {
  readonly sources: Sources;
  readonly imports: Imports;
  readonly importers: Importers;
};

const graphs = new Map<string, ModuleGraph>();

/** A graph takes a second to build, so each is built once. It does not follow later edits. */
export function moduleGraph(root: string): ModuleGraph {
  const known = graphs.get(root);
  if (known !== undefined) return known;
  const modules = repositoryFiles(root).filter((path) => /\.tsx?$/.test(path));
  const sources = readSources(root, modules);
  const imports = findImports(sources);
  const graph = { sources, imports, importers: inverted(imports) };
  graphs.set(root, graph);
  return graph;
}

export const readSources = (root: string, modules: readonly string[]): Sources =>
  new Map(modules.map((path) => [path, readFileSync(join(root, path), "utf8")]));

export const findImporters = (sources: Sources): Importers => inverted(findImports(sources));

function findImports(sources: Sources): Imports {
  const transpilers = {
    ts: new Bun.Transpiler({ loader: "ts" }),
    tsx: new Bun.Transpiler({ loader: "tsx" }),
  };
  const importsOf = (path: string, source: string): readonly string[] => {
    const transpiler = path.endsWith("x") ? transpilers.tsx : transpilers.ts;
    // A file with a syntax error is being edited. The linter and its own tests report that.
    return (orNull(() => transpiler.scanImports(source)) ?? [])
      .filter((target) => target.path.startsWith("."))
      .map((target) => join(dirname(path), target.path));
  };
  return new Map([...sources].map(([path, source]) => [path, importsOf(path, source)]));
}

function inverted(imports: Imports): Importers {
  const importers = new Map<string, string[]>();
  for (const [path, targets] of imports) {
    for (const imported of targets) {
      const list = importers.get(imported) ?? [];
      list.push(path);
      importers.set(imported, list);
    }
  }
  return importers;
}

/** The given files, and every module that imports one of them, directly or not. */
export function withImporters(importers: Importers, paths: readonly string[]): ReadonlySet<string> {
  const reached = new Set(paths);
  // Iterating over a set also visits what is added meanwhile.
  for (const path of reached) for (const one of importers.get(path) ?? []) reached.add(one);
  return reached;
}
