import { expect, test } from "bun:test";
import { err, ok } from "../../lib/result.ts";
import { nextItems } from "./next-items.ts";

const START = { nextOffset: 0, nextIndex: 0 };

function first(text: string, count: number, only: number[] = []) {
  const data = Buffer.from(text, "latin1");
  return nextItems({ data, totalBytes: data.length }, START, { count, only });
}

test("a partial rerun gets only its items, byte for byte", () => {
  expect(first("a\0\xef\xbb\xbfb\n\0\0", 3, [1, 2])).toEqual(
    ok({ items: ["\uFEFFb\n", ""], nextOffset: 9, nextIndex: 3 }),
  );
});

test("a chunk is limited in items and in bytes, and ends between two items", () => {
  expect(first("a\0".repeat(2_000), 2_000)).toMatchObject(ok({ nextOffset: 2_048 }));
  expect(first(`${"a".repeat(50_000)}\0`.repeat(3), 3)).toMatchObject(ok({ nextIndex: 2 }));
});

test.each([
  ["a\0b\0", 1, "has more items than count, which is 1"],
  ["a\0", 2, "has fewer items than count, which is 2"],
  ["a\n", 1, "has no NUL after the item at index 0"],
  ["a\0\xff\0", 2, "is not valid UTF-8 at index 1"],
])("rejects the list %j with count %d", (text, count, error) => {
  expect(first(text, count)).toEqual(err(error));
});
