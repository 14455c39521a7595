import { describe, expect, test } from "bun:test";
import { runsTier } from "../../support/tier.ts";
import { runInParallel } from "../batch.ts";
import { shortfalls } from "../shortfalls.ts";

/** CI runs more seeds of the core in its part `simulator`. */
const SEEDS = runsTier("release") ? 600 : 80;

describe("the raft core alone", () => {
  test(`keeps every property in ${SEEDS} bad worlds that were bad enough`, async () => {
    const { reports, failures } = await runInParallel({ layer: "core", from: 0, count: SEEDS });

    expect(failures).toEqual([]);
    expect(shortfalls("core", reports)).toEqual([]);
  });
});
