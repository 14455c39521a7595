import { expect, test } from "bun:test";
import { wrapLine } from "./wrap-line.ts";

test.each([
  ["fits as it is", "fits as it is"],
  ["this is old; to fix it: nl up --upgrade", "this is old; to fix it:\n  nl up --upgrade"],
  ["one two three four five six seven eight", "one two three four five six\n  seven eight"],
  [`at the /${"x".repeat(40)} today`, `at the\n  /${"x".repeat(40)}\n  today`],
])("wraps %p", (line, wrapped) => {
  expect(wrapLine(line, 30, "  ")).toBe(wrapped);
});
