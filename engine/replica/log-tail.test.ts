import { expect, test } from "bun:test";
import type { Index } from "../model/ids.ts";
import { LogTail } from "./log-tail.ts";

const MAX_BYTES = 16_000;

/** The tail of a log with these entry sizes, applying one entry per turn. */
function tailOf(sizes: readonly number[]) {
  const tail = new LogTail(MAX_BYTES);
  for (const [at, bytes] of sizes.entries()) tail.note((at + 1) as Index, bytes);
  const { firstIndex } = tail;
  const kept = firstIndex === null ? null : sizes.slice(firstIndex - 1);
  return { firstIndex, bytes: kept?.reduce((sum, size) => sum + size, 0) };
}

test.each([10, 999, 1_000, 1_001, 8_000])(
  "with entries of %i bytes, returns a tail of at most the requested size",
  (size) => {
    for (const bytes of [3 * MAX_BYTES, 100 * MAX_BYTES]) {
      const tail = tailOf(Array.from({ length: Math.ceil(bytes / size) }, () => size));

      expect(tail.bytes).toBeLessThanOrEqual(MAX_BYTES);
      expect(tail.bytes).toBeGreaterThan(MAX_BYTES * (1 - 1 / 16) - size);
    }
  },
);

test("distinguishes small entries from preceding large ones", () => {
  const large = Array.from({ length: 100 }, () => 4_000);
  const small = Array.from({ length: 500 }, () => 8);

  const { firstIndex } = tailOf([...large, ...small]);

  expect(firstIndex).toBeWithin(97, 100);
});

test("returns nothing until enough bytes were seen, since earlier sizes are unknown", () => {
  expect(tailOf([]).firstIndex).toBeNull();
  expect(tailOf([MAX_BYTES, MAX_BYTES]).firstIndex).toBeNull();
  expect(tailOf([9, MAX_BYTES, 1]).firstIndex).toBe(3 as Index);
});
