import { expect, test } from "bun:test";
import { noCoverage } from "./coverage.ts";
import { FULL_BATCH_SEEDS, shortfalls } from "./shortfalls.ts";

const MUCH = 10_000;
const eventful = {
  ...(Object.fromEntries(Object.keys(noCoverage()).map((what) => [what, MUCH])) as ReturnType<
    typeof noCoverage
  >),
  undecided: 0,
  stranded: 0,
};

/** A full batch whose seeds all saw the same. */
const batchOf = (coverage: Partial<typeof eventful>) =>
  Array.from({ length: FULL_BATCH_SEEDS }, (_, seed) => ({
    seed,
    hash: 1,
    millis: 10_000,
    coverage: { ...eventful, ...coverage },
  }));

test("reports a batch that misses its coverage minima", () => {
  expect(shortfalls("core", batchOf({}))).toEqual([]);
  for (const what of [
    ...(["restores", "truncations", "joints", "removedLeaders", "promotions"] as const),
    ...(["freeze", "one-way", "bridge", "slow-link", "storm", "disk-full"] as const),
    ...(["doubled", "overtaken"] as const),
    ...(["transfersWon", "transfersLost", "torn", "repaired", "wiped", "rejectedReads"] as const),
  ]) {
    expect(shortfalls("core", batchOf({ [what]: 0 }))).toEqual([
      expect.stringContaining(`the batch saw 0 ${what}, not `),
    ]);
  }
});

test("reports missed minima for whole nodes and for the real store", () => {
  for (const layer of ["node", "sqlite"]) expect(shortfalls(layer, batchOf({}))).toEqual([]);
  for (const what of ["freeze", "one-way", "jump-clock", "lose-leader", "joins"] as const) {
    expect(shortfalls("node", batchOf({ [what]: 0 }))).toHaveLength(1);
  }
  for (const what of ["power", "disk-error", "truncations", "restores"] as const) {
    expect(shortfalls("sqlite", batchOf({ [what]: 0 }))).toHaveLength(1);
  }
});

test("reports a batch whose checkers skipped too many checks", () => {
  for (const what of ["undecided", "stranded"] as const) {
    expect(shortfalls("core", batchOf({ [what]: 1 }))).toEqual([
      expect.stringContaining(`the batch saw 200 ${what}, more than `),
    ]);
  }
});
