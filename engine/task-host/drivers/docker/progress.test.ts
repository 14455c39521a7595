import { expect, test } from "bun:test";
import { PullProgress } from "./progress.ts";

const LONG_AGO = Number.NEGATIVE_INFINITY;

/** The first progress report for these items. */
function firstWord(...items: readonly object[]): string | undefined {
  const reported: string[] = [];
  const progress = new PullProgress((startProgress) => reported.push(startProgress), LONG_AGO);
  progress.take(Buffer.from(items.map((item) => `${JSON.stringify(item)}\n`).join("")));
  return reported[0];
}

const layer = (current: number, total?: number, status = "Downloading") => ({
  id: "a",
  status,
  progressDetail: total === undefined ? { current } : { current, total },
});

test("pull progress is in percent, or in bytes if the registry reports no total", () => {
  expect(firstWord({ status: "Pulling fs layer", id: "a", progressDetail: {} })).toBeUndefined();
  expect(firstWord(layer(4_900_000, 12_000_000))).toBe("40 %");
  expect(firstWord(layer(4_900_000))).toBe("4 MB");
  expect(firstWord(layer(1, 12_000_000, "Extracting"))).toBeUndefined();
});

test.each([{ error: "denied" }, { errorDetail: { message: "denied" } }])(
  "%j in the stream fails the pull",
  (item) => {
    const progress = new PullProgress(() => {});

    progress.take(Buffer.from(`${JSON.stringify(item)}\n`));

    expect(progress.error).toBe("denied");
  },
);
