import { describe, expect, test } from "bun:test";
import { existsSync } from "node:fs";
import { join } from "node:path";
import {
  countAsFlaky,
  formatTally,
  parseClosingLine,
  parseFailedFiles,
  parseTally,
} from "../scripts/test-report.ts";
import flaky from "./flaky.json";

const OUTPUT = [
  "tests/cluster/a.test.ts:",
  "(fail) elects a leader [12ms]",
  " 9 pass",
  " 1 fail",
  "Ran 10 tests across 2 files.",
].join("\n");

function rerunPassed(isCi: boolean, known: Record<string, string>): string {
  const { tally } = countAsFlaky(parseTally(OUTPUT), parseFailedFiles(OUTPUT), { isCi, known });
  return formatTally(tally);
}

test("a run is counted by its own closing lines, not by those that a test printed", () => {
  const printed = " 50 pass\n 174 skip\n 0 fail";

  expect(formatTally(parseTally(`${printed}\n${OUTPUT}`))).toBe("9 passed, 1 failed");
});

describe("a test that fails and then passes alone", () => {
  test("is reported as flaky, not as passed", () => {
    expect(rerunPassed(false, {})).toBe("9 passed, 0 failed, 1 flaky");
  });

  test("fails CI unless its file is listed", () => {
    expect(rerunPassed(true, {})).toBe("9 passed, 1 failed, 1 flaky");
    expect(rerunPassed(true, { "tests/cluster/a.test.ts": "why" })).toBe(
      "9 passed, 0 failed, 1 flaky",
    );
  });

  test("is not rerun when another file did not load", () => {
    expect(parseFailedFiles(`${OUTPUT}\n 1 error`)).toEqual([]);
  });
});

test("the list of flaky files is short, and each entry is a file with a reason", () => {
  const entries = Object.entries<string>(flaky);

  expect(entries.length).toBeLessThanOrEqual(5);
  expect(
    entries.filter(([file, why]) => why === "" || !existsSync(join(import.meta.dir, "..", file))),
  ).toEqual([]);
});

test.each([
  ["1 passed, 0 failed\n7 passed, 2 failed, 3 skipped\n", 1, { passed: 7, failed: 2, skipped: 3 }],
  ["7 passed, 0 failed\n", 0, { passed: 7, failed: 0 }],
  ["7 passed, 0 failed\n", 137, { passed: 7, failed: 1 }],
  ["", 0, { passed: 0, failed: 1 }],
])("counts a part of CI that prints %j and exits with %d", (output, exitCode, tally) => {
  expect(parseClosingLine(output, exitCode)).toMatchObject(tally);
});
