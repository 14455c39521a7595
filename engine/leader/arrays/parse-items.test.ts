import { expect, test } from "bun:test";
import { ok } from "../../lib/result.ts";
import { parseItems } from "./parse-items.ts";

const parse = (text: string) => parseItems({ kind: "found", bytes: Buffer.from(text) });

test("strings are passed as they are, and other values as JSON with their digits", () => {
  const items = parse('["a b", 3.10, 12345678901234567890, {"v": 1.0}, null, ""]');

  expect(items).toEqual(ok(["a b", "3.10", "12345678901234567890", '{"v":1.0}', "null", ""]));
});

test.each([
  ["", "is not valid JSON"],
  ["a\nb\n", "is not valid JSON"],
  ['{"a": 1}', "is not a JSON list"],
  ["7", "is not a JSON list"],
  ['["a", "b\\u0000"]', "has an item at index 1"],
  ['["\\ud800"]', "has an item at index 0"],
])("rejects %j", (text, cause) => {
  expect(parse(text)).toEqual({ ok: false, error: expect.stringContaining(cause) });
});

test("rejects too many items and too large an item", () => {
  expect(parse(JSON.stringify(Array(10_001).fill(1)))).toMatchObject({ ok: false });
  expect(parse(JSON.stringify(["é".repeat(40_000)]))).toMatchObject({ ok: false });
});
