import { expect, test } from "bun:test";
import { prescanArgs } from "./prescan-args.ts";

test.each([
  [["run", "--", "true"], true],
  [["-a", "127.0.0.1:7171", "run", "--imge", "x"], true],
  [["--data=/x", "wait", "01j9"], true],
  [["submit", "--wait", "--", "true"], true],
  [["submit", "--", "--wait"], false],
  [["ps", "run"], false],
  [["up", "--", "run"], false],
  [[], false],
])("%p exits with the job's code: %p", (words, exitsAsJob) => {
  expect(prescanArgs(words).exitsAsJob).toBe(exitsAsJob);
});

test.each([
  [["ps", "-o", "json"], "json"],
  [["--output=jsonl", "ps"], "jsonl"],
  [["ps", "-o"], null],
  [["run", "--", "ls", "-o", "json"], null],
])("%p selects the format %p", (words, format) => {
  expect(prescanArgs(words).format).toBe(format);
});
