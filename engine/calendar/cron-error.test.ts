import { expect, test } from "bun:test";
import { cronError } from "./cron-error.ts";

const list = (first: number, count: number): string =>
  Array.from({ length: count }, (_, i) => `${first + i}`.padStart(2, "0")).join();

test("accepts a list of every value, and rejects an expression that is slow to parse", () => {
  const longest = [list(0, 60), list(0, 24), list(1, 31), list(1, 12), list(0, 7)].join(" ");

  expect(cronError(longest)).toBeNull();
  expect(cronError(`${"0-59,".repeat(200)}0 1 * * *`)?.message).toContain("500 characters");
});
