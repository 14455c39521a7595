import { expect, test } from "bun:test";
import { leftoverOf } from "./file-origin.ts";

test.each([
  [9_000, false],
  [10_000, true],
  [10_100.5, false],
  [10_600.5, true],
  [12_000, true],
  [13_000, false],
])(
  "after an attempt from 10.5 s to 12.5 s, a file of %d ms is a leftover: %p",
  (millis, isLeft) => {
    const match = { path: Buffer.from("a"), stats: { mtimeMs: millis, birthtimeMs: 0 } };

    const leftover = leftoverOf(match, millis, { earlierAttempts: [{ from: 10_500, to: 12_500 }] });

    expect(leftover).toEqual(isLeft ? { of: "earlierAttempts", isCertain: true } : null);
  },
);
