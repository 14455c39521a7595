import { existsSync } from "node:fs";
import { join } from "node:path";
import { affectedTests } from "./affected-tests.ts";
import { filesPart, isSerialFile, type Part } from "./parts.ts";
import { ROOT } from "./repository.ts";
import { isTestFile, tierOf } from "./tiers.ts";

/** Tests reach the program through its binary, which no import shows. This one runs all of it. */
const PROGRAM_TEST = "tests/cluster/every-command.test.ts";
const PROGRAM_SOURCE = /^(cmd|engine|proto\/gen|tui)\/(?!.*\/testing\/).*\.(?!md$)\w+$/;

export type ChangePlan = {
  readonly parts: readonly Part[];
  /** The affected test files of higher tiers. */
  readonly omitted: readonly string[];
};

/** Checks the changed files, and runs the changed tests and the affected ones of the default tier. */
export function planChange(changed: readonly string[]): ChangePlan {
  const existing = changed.filter((path) => existsSync(join(ROOT, path)));
  const changesProgram = changed.some((path) => PROGRAM_SOURCE.test(path) && !isTestFile(path));
  const affected = new Set([
    ...affectedTests(ROOT, changed),
    ...(changesProgram ? [PROGRAM_TEST] : []),
  ]);
  const runs = (path: string): boolean =>
    tierOf(path) === "default" || (changed.includes(path) && !isSerialFile(path));
  const checks: Part = {
    name: "checks",
    tier: "default",
    summary: "Format, lint and types",
    kind: "script",
    words: ["scripts/check.ts", "--changed", ...existing],
  };
  return {
    parts: [checks, filesPart("affected tests", [...affected].filter(runs))],
    omitted: [...affected].filter((path) => !runs(path)),
  };
}
