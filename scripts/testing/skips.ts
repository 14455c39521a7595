import type { MissingRequirements } from "../../tests/support/requirements.ts";
import type { TestCase } from "./junit-report.ts";

export const skippedTitles = (cases: readonly TestCase[]): readonly string[] =>
  cases.flatMap(({ outcome, path, title }) => (outcome === "skipped" ? `${path}: ${title}` : []));

/** The one line about the skips of a run. Null if it skipped nothing, whatever the machine lacks. */
export function skipSummary(skipped: readonly string[]): string | null {
  if (skipped.length === 0) return null;
  const tests = skipped.length === 1 ? "1 test" : `${skipped.length} tests`;
  return `! ${tests} cannot run on this machine; for the list, run: scripts/test skipped`;
}

/** The text that `scripts/test skipped` prints. */
export function skipList(skipped: readonly string[], missing: MissingRequirements): string {
  const reasons = Object.entries(missing).map(([name, why]) => `  ${name}: ${why}`);
  const hint = "To install the tools, run as root: scripts/bun scripts/install-test-tools.ts";
  const lines = [
    ...(skipped.length === 0 ? ["The last run skipped no test."] : skipped.toSorted()),
    ...(reasons.length === 0 ? [] : ["", "This machine lacks:", ...reasons, hint]),
  ];
  return `${lines.join("\n")}\n`;
}
