import { expect, test } from "bun:test";
import { verdictOf } from "../scripts/bench/lab/verdict.ts";
import { rowFailures } from "../scripts/bench/width/row-failures.ts";

test.each([
  ["a steady loss of a tenth", [1.1, 1.12, 1.08, 1.11, 1.09, 1.1], true],
  ["a loss of a half on a noisy machine", [1.3, 1.8, 1.4, 1.7, 1.2, 1.6], true],
  ["a row without a time", [1, Number.NaN, 1], true],
  ["a loss within the noise", [0.8, 1.4, 0.9, 1.3, 1.0, 1.3], false],
  ["a steady loss of a fiftieth", [1.02, 1.02, 1.02, 1.02, 1.02, 1.02], false],
  ["a gain", [0.5, 0.52, 0.49, 0.5, 0.51, 0.5], false],
])("the comparison with a release classifies %s", (_, ratios, isSlower) => {
  expect(verdictOf(ratios).isSlower).toBe(isSlower);
});

const rounds = (current: number, released: number) => [
  { current, released },
  { current, released },
];

test.each([
  [[], { small: rounds(10, 10), large: rounds(100, 100) }],
  [[], { small: [], large: rounds(30, 100), limit: 0.3 }],
  [["over 0.3"], { small: [], large: rounds(31, 100), limit: 0.3 }],
  [["slower"], { small: [], large: rounds(120, 100) }],
  [["slower"], { small: rounds(20, 10), large: rounds(50, 100) }],
  [["grows too fast"], { small: rounds(10, 10), large: rounds(120, 200) }],
])("a row of bench width fails with %j", (failures, row) => {
  expect(rowFailures(row)).toEqual(failures);
});
