import { dirname } from "node:path";
import type { Importers } from "../testing/import-graph.ts";
import { isTestFile } from "../testing/tiers.ts";

/**
 * The test files that import a module, directly or not, with their distance from it. That is the
 * number of imports between them, plus one for a test outside the module's directory.
 */
export function dependentTests(importers: Importers, path: string): ReadonlyMap<string, number> {
  const depths = new Map([[path, 0]]);
  // Iterating over a map also visits what is added meanwhile, in that order.
  for (const [module, depth] of depths) {
    for (const one of importers.get(module) ?? []) if (!depths.has(one)) depths.set(one, depth + 1);
  }
  const isNeighbour = (test: string): boolean => dirname(test) === dirname(path);
  return new Map(
    [...depths]
      .filter(([one]) => isTestFile(one))
      .map(([test, depth]) => [test, isNeighbour(test) ? Math.min(depth, 2) : depth + 1]),
  );
}
