import { expect, test } from "bun:test";
import { formatTally, parseBunTally, parseClosingLine } from "./tally.ts";

test("counts a run by its own closing lines, not by those that a test printed", () => {
  const output = " 50 pass\n 174 skip\n 0 fail\n(fail) elects a leader\n 9 pass\n 1 fail\n";

  expect(formatTally(parseBunTally(output, 1))).toBe("9 passed, 1 failed");
});

test("counts a failure when bun test exits with an error that belongs to no test", () => {
  expect(parseBunTally(" 9 pass\n 0 fail\n 1 error\n", 1).failed).toBe(1);
});

test("counts a failure when a test ends the process before the closing lines", () => {
  expect(parseBunTally("....\n", 0).failed).toBe(1);
});

test.each([
  ["1 passed, 0 failed\n7 passed, 2 failed, 3 skipped\n", 1, { passed: 7, failed: 2, skipped: 3 }],
  ["7 passed, 0 failed\n", 0, { passed: 7, failed: 0 }],
  ["7 passed, 0 failed\n", 137, { passed: 7, failed: 1 }],
  ["", 0, { passed: 0, failed: 1 }],
])("counts a part that prints %j and exits with %d", (output, exitCode, tally) => {
  expect(parseClosingLine(output, exitCode)).toMatchObject(tally);
});
