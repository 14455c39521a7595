import { describe, expect, test } from "bun:test";
import { runInParallel } from "../batch.ts";
import { shortfalls } from "../shortfalls.ts";

/** CI runs thousands of seeds. */
const SEEDS = 80;

describe("the raft core alone", () => {
  test(`keeps every property in ${SEEDS} bad worlds that were bad enough`, async () => {
    const { reports, failures } = await runInParallel({ layer: "core", from: 0, count: SEEDS });

    expect(failures).toEqual([]);
    expect(shortfalls("core", reports)).toEqual([]);
  });
});
