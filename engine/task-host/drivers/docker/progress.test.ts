import { expect, test } from "bun:test";
import { PullProgress } from "./progress.ts";

const LONG_AGO = Number.NEGATIVE_INFINITY;

/** What is told first of these items. */
function firstWord(...items: readonly object[]): string | undefined {
  const told: string[] = [];
  const progress = new PullProgress((startProgress) => told.push(startProgress), LONG_AGO);
  progress.take(items.map((item) => `${JSON.stringify(item)}\n`).join(""));
  return told[0];
}

const layer = (current: number, total?: number, status = "Downloading") => ({
  id: "a",
  status,
  progressDetail: total === undefined ? { current } : { current, total },
});

test("a pull is told in percent, or in bytes where the registry does not say how many come", () => {
  expect(firstWord({ status: "Pulling fs layer", id: "a", progressDetail: {} })).toBeUndefined();
  expect(firstWord(layer(4_900_000, 12_000_000))).toBe("40 %");
  expect(firstWord(layer(4_900_000))).toBe("4 MB");
  expect(firstWord(layer(1, 12_000_000, "Extracting"))).toBeUndefined();
});
