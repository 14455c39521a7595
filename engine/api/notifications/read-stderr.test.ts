import { expect, test } from "bun:test";
import { createMask } from "../../model/notifications/mask-values.ts";
import { lastLines } from "./read-stderr.ts";

const mask = createMask(["swördfish", "first line\nsecond line\n"]);

test.each([
  ["the first line", "first line\nsecond line\nend\n", "***\nend"],
  ["the end of a line", `${"x".repeat(395)}swördfish`, `${"x".repeat(395)}***`],
  ["the end of a line of colours", `${"\x1b[0m".repeat(998)}swördfish`, "***…"],
  ["a colour", "sw\x1b[31mörd\x1b[0mfish", "***"],
  ["a gap within a character", "…\uFFFDrdfish", "…***"],
])("a secret is masked if it is cut by %s", (_, text, excerpt) => {
  expect(lastLines(text, { lines: 2, mask })).toBe(excerpt);
});
