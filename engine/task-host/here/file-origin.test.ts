import { expect, test } from "bun:test";
import { statSync } from "node:fs";
import { originOf, versionOf } from "./file-origin.ts";

test.each([
  [9_000, "older"],
  [10_000, "resumed"],
  [10_100.5, "older"],
  [10_600.5, "resumed"],
  [12_000, "resumed"],
  [13_000, "older"],
] as const)("after an attempt from 10.5 s to 12.5 s, a file of %d ms is %s", (millis, origin) => {
  const stats = Object.assign(statSync(import.meta.path), { ctimeMs: millis, mtimeMs: millis });
  const listed = { version: versionOf(stats), changedAt: millis };

  expect(originOf(stats, listed, [{ from: 10_500, to: 12_500 }])).toBe(origin);
});
