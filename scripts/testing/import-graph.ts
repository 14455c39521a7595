import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { orNull } from "../../engine/lib/result.ts";

/** Maps a file to the modules that import it, statically or on demand. Types do not count. */
export type Importers = ReadonlyMap<string, readonly string[]>;

/** The text of each module, by its path. */
export type Sources = ReadonlyMap<string, string>;

export const readSources = (root: string, modules: readonly string[]): Sources =>
  new Map(modules.map((path) => [path, readFileSync(join(root, path), "utf8")]));

export function findImporters(sources: Sources): Importers {
  const transpilers = {
    ts: new Bun.Transpiler({ loader: "ts" }),
    tsx: new Bun.Transpiler({ loader: "tsx" }),
  };
  const importers = new Map<string, string[]>();
  for (const [path, source] of sources) {
    const transpiler = path.endsWith("x") ? transpilers.tsx : transpilers.ts;
    // A file with a syntax error is being edited. The linter and its own tests report that.
    for (const target of orNull(() => transpiler.scanImports(source)) ?? []) {
      if (!target.path.startsWith(".")) continue;
      const imported = join(dirname(path), target.path);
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
