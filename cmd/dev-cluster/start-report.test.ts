import { expect, test } from "bun:test";
import { exitReason, mergedWarnings } from "./start-report.ts";

test("a node that failed to start is reported with its own error and hint", () => {
  const printed = [
    '{"message":"serving"}',
    "error: the log is gone",
    "hint: keep it",
    "code: refused",
  ];

  expect(exitReason(printed)).toBe("the log is gone (keep it)");
});

test("a node that exited without an error is reported with its last log lines", () => {
  const printed = Array.from({ length: 12 }, (_, at) => `line ${at}`);

  expect(exitReason(printed)).toStartWith("last log lines:\n    line 2\n");
  expect(exitReason([])).toBe("it logged nothing");
});

test("control characters in a node's log are escaped", () => {
  expect(exitReason(["error: \u001b[2J gone"])).not.toContain("\u001b");
});

test("a warning of all nodes is printed once, others with their node names", () => {
  const merged = mergedWarnings([
    { nodeId: "n1", warnings: ["no Docker", "damaged"] },
    { nodeId: "n2", warnings: ["no Docker"] },
  ]);

  expect(merged).toEqual(["no Docker", "n1: damaged"]);
});
