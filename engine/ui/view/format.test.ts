import { expect, test } from "bun:test";
import {
  counted,
  fit,
  fitRight,
  formatAge,
  formatBytes,
  formatClock,
  formatCount,
} from "./format.ts";

test.each([
  [0, "0"],
  [999, "999"],
  [48_213, "48,213"],
  [1_234_567, "1,234,567"],
])("formats the count %p as %p", (value, expected) => {
  expect(formatCount(value)).toBe(expected);
});

test.each([
  [0, "00:00"],
  [42_900, "00:42"],
  [3_723_000, "1:02:03"],
  [187_200_000, "2d04h"],
])("formats %p ms as %p", (millis, expected) => {
  expect(formatClock(millis)).toBe(expected);
});

test.each([
  [59_900, "59s"],
  [3_599_000, "59m"],
  [86_399_000, "23h"],
  [187_200_000, "2d"],
])("formats %p ms as the age %p", (millis, expected) => {
  expect(formatAge(millis)).toBe(expected);
});

test.each([
  [12, "12 B"],
  [1536, "1.5 KiB"],
  [268_435_456, "256 MiB"],
])("formats %p bytes as %p", (bytes, expected) => {
  expect(formatBytes(bytes)).toBe(expected);
});

test.each([
  ["short", 8, "short   "],
  ["exactly8", 8, "exactly8"],
  ["much longer", 8, "much lo…"],
  ["日本語テキスト", 8, "日本語… "],
  ["✅ ⚡ 🟢", 8, "✅ ⚡ 🟢"],
  ["⚠️ disk", 8, "⚠️ disk "],
  ["👍🏽 ok", 6, "👍🏽 ok "],
  ["👩‍🔬👩‍🔬👩‍🔬", 5, "👩‍🔬👩‍🔬…"],
  ["ab⚠️cd", 4, "ab… "],
])("fits %p into %p cells", (text, cells, expected) => {
  expect(fit(text, cells)).toBe(expected);
  expect(Bun.stringWidth(fit(text, cells))).toBe(cells);
});

test("aligns to the right", () => {
  expect(fitRight("42", 5)).toBe("   42");
});

test("counts use the singular or plural", () => {
  expect([counted(1, "job"), counted(0, "job"), counted(4812, "job")]).toEqual([
    "1 job",
    "0 jobs",
    "4,812 jobs",
  ]);
});
