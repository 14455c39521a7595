import { existsSync } from "node:fs";
import { join } from "node:path";
import { TIERS, type Tier } from "../../tests/support/tier.ts";
import { affectedTests } from "./affected-tests.ts";
import { isTestCodeOf, repetitionOf } from "./guards.ts";
import { moduleGraph } from "./import-graph.ts";
import { filesPart, isSerialFile, PARTS, type Part, partsOf } from "./parts.ts";
import { ROOT } from "./repository.ts";
import { isTestFile, tierOf } from "./tiers.ts";

/** Tests reach the program through its binary, which no import shows. They find it by this name. */
const PROGRAM_VARIABLE = "NL_TEST_PROGRAM";
/** Of those tests, this one runs every command. */
const PROGRAM_TEST = "tests/cluster/every-command.test.ts";
const PROGRAM_SOURCE = /^(cmd|engine|proto\/gen|tui)\/(?!.*\/testing\/).*\.(?!md$)\w+$/;

export type ChangePlan = {
  readonly parts: readonly Part[];
  /** The dependent test files of higher tiers that the parts do not run. */
  readonly omitted: readonly string[];
};

/** Checks the changed files, and runs the changed tests and the dependent ones up to a tier. */
export function planChange(changed: readonly string[], tier: Tier): ChangePlan {
  const changesProgram = changed.some((path) => PROGRAM_SOURCE.test(path) && !isTestFile(path));
  const importing = affectedTests(ROOT, changed);
  const dependent = changesProgram
    ? affectedTests(ROOT, [...changed, ...usersOfBinary()])
    : importing;
  const near = tier === "default" ? [...importing, PROGRAM_TEST] : dependent;
  const first = dependent.filter(
    (path) =>
      (tierOf(path) === "default" && near.includes(path)) ||
      (changed.includes(path) && !isSerialFile(path)),
  );
  const higher = partsOf(tier).flatMap((part) => narrowed(part, dependent));
  return {
    parts: [checksOf(changed), filesPart("affected tests", first), ...higher],
    omitted: dependent.filter(
      (path) => rankOf(path) > TIERS.indexOf(tier) && !first.includes(path),
    ),
  };
}

/** A line for each tier that has omitted files, with the command that runs them. */
export const omittedLines = (omitted: readonly string[]): readonly string[] =>
  TIERS.flatMap((tier) => {
    const count = omitted.filter((path) => tierOf(path) === tier).length;
    const files = `${count} dependent test ${count === 1 ? "file" : "files"} of the ${tier} tier`;
    return count === 0
      ? []
      : `- omitted ${files}; to include them, run: scripts/test changed ${tier}`;
  });

/** A line about the parts that are scripts, because they are too long for any form of `changed`. */
export function omittedScriptLines(changed: readonly string[]): readonly string[] {
  const names = PARTS.filter((part) => part.kind === "script" && part.tier === "release")
    .filter((part) => repetitionOf(part, changed) !== null || changed.some(isTestCodeOf(part)))
    .map(({ name }) => name);
  const line = `- omitted these release parts, which guard the change or use it as test code: ${names.join(", ")}`;
  return names.length === 0 ? [] : [`${line}; to run one: scripts/test PART`];
}

const usersOfBinary = (): readonly string[] =>
  [...moduleGraph(ROOT).sources].flatMap(([path, source]) =>
    path.startsWith("tests/") && source.includes(PROGRAM_VARIABLE) ? path : [],
  );

const rankOf = (path: string): number => TIERS.indexOf(tierOf(path) ?? "default");

function checksOf(changed: readonly string[]): Part {
  const existing = changed.filter((path) => existsSync(join(ROOT, path)));
  return {
    name: "checks",
    tier: "default",
    summary: "Format, lint and types",
    kind: "script",
    words: ["scripts/check.ts", "--changed", ...existing],
  };
}

/** A part of a higher tier with only the given files, or nothing if it has none of them. */
function narrowed(part: Part, wanted: readonly string[]): readonly Part[] {
  if (part.kind !== "files" || part.tier === "default") return [];
  const paths = part.paths().filter((path) => wanted.includes(path));
  return paths.length === 0 ? [] : [{ ...part, paths: () => paths }];
}
