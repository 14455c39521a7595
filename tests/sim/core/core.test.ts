import { describe, expect, test } from "bun:test";
import { runsTier } from "../../support/tier.ts";
import { runInParallel } from "../batch.ts";
import { createWorld } from "../layers.ts";
import { runBatch, seedsFrom } from "../run.ts";
import { shortfalls } from "../shortfalls.ts";

/** CI runs more seeds of the core in its part `simulator`. */
const SHORT_SEEDS = runsTier("ci") ? 80 : 40;
const SEEDS = runsTier("release") ? 600 : SHORT_SEEDS;

describe("the raft core alone", () => {
  test(`keeps every property in ${SEEDS} bad worlds that were bad enough`, async () => {
    // Starting processes for the short form would cost as much as its seeds.
    const { reports, failures } = runsTier("release")
      ? await runInParallel({ layer: "core", from: 0, count: SEEDS })
      : runBatch((seed) => createWorld("core", seed), seedsFrom(0, SEEDS));

    expect(failures).toEqual([]);
    expect(shortfalls("core", reports)).toEqual([]);
  });

  test("a seed is the same run every time", () => {
    const run = () => createWorld("core", 0).run();

    expect(run()).toEqual(run());
  });
});
