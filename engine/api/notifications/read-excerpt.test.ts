import { expect, test } from "bun:test";
import { createMask } from "../../model/notifications/mask-values.ts";
import { lastLines, mergeStreams } from "./read-excerpt.ts";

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

test("a line is not split by the other stream, and standard output is included only on request", () => {
  const chunks = [
    { stream: 1, offset: 0, data: Buffer.from("a\nsword") },
    { stream: 2, offset: 7, data: Buffer.from("b\nc") },
    { stream: 1, offset: 10, data: Buffer.from("fish\nd") },
  ];
  const stderr = new Map([[2, 3]]);

  expect(mergeStreams(chunks, stderr)).toBe("b\nc");
  expect(mergeStreams(chunks, new Map([...stderr, [1, 13]]))).toBe("a\nb\nswordfish\nc\nd");
});
