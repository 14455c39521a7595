import { unreachable } from "../../engine/lib/assert.ts";
import type { Mutant } from "./find-mutants.ts";
import { type Finding, isDetected } from "./mutant-search.ts";

type Findings = ReadonlyMap<Mutant, Finding>;

/** More files of one directory than this are counted instead of named. */
const NAMED_MAX = 3;

/** One entry for each mutant that no test has failed for. */
export const formatFindings = (findings: Findings): readonly string[] =>
  [...findings]
    .filter(([, { kind }]) => kind !== "killed")
    .map(([mutant, finding]) => {
      const { path, line, original, change } = mutant;
      return `${path}:${line}: ${original}\n    ${change}: ${explain(mutant, finding)}`;
    });

export const countSurvivors = (findings: Findings): number =>
  [...findings.values()].filter((finding) => !isDetected(finding)).length;

export function formatTotals(findings: Findings): string {
  const count = (kind: Finding["kind"]): number =>
    [...findings.values()].filter((finding) => finding.kind === kind).length;
  const detected = `${count("killed")} killed, ${count("timed-out")} timed out`;
  return `${findings.size} mutants: ${detected}, ${countSurvivors(findings)} survived`;
}

/** The test files that might detect a survivor, but did not run. */
export function formatOmitted(testFiles: readonly string[]): readonly string[] {
  const areaOf = (path: string): string => /^((engine|tests)\/)?[^/]+/.exec(path)?.[0] ?? path;
  const listed = [...Map.groupBy(testFiles.toSorted(), areaOf)].flatMap(([area, files]) =>
    files.length > NAMED_MAX ? `${area} (${files.length} files)` : files,
  );
  const heading =
    "Not run: dependent tests of higher tiers, with real nodes, or outside --tests (add them with --tests):";
  return [
    ...(listed.length > 0 ? [heading, ...listed.map((entry) => `    ${entry}`)] : []),
    "Not mutated: code that a test runs in another process, such as the nl of tests/cluster.",
  ];
}

function explain({ harmless }: Mutant, finding: Finding): string {
  switch (finding.kind) {
    case "killed":
      return `detected by ${finding.testFile}`;
    case "timed-out":
      return "detected only by the time limit";
    case "passed":
      return "survived, the tests pass";
    case "not-covered":
      return "survived, not covered by any test";
    case "one-sided":
      return `survived, no test makes it ${harmless.includes("true") ? "false" : "true"}`;
    case "unknown":
      return `survived without a verdict, ${finding.cause}`;
    default:
      return unreachable(finding);
  }
}
