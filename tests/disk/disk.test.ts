import { expect, test } from "bun:test";
import { runsTier } from "../support/tier.ts";
import { runHostHistory } from "./host-history.ts";
import { StoreHistory } from "./store-history.ts";

const SEEDS = Array.from({ length: runsTier("ci") ? 500 : 100 }, (_, i) => i + 1);

function withSeed<T>(seed: number, run: () => T): T {
  try {
    return run();
  } catch (error) {
    throw new Error(`seed ${seed}: ${(error as Error).message}`, { cause: error });
  }
}

test("a store gives up the least valuable bytes first, and kept data never without a warning", () => {
  const histories = SEEDS.map((seed) => new StoreHistory(seed));

  for (const [i, history] of histories.entries()) withSeed(i + 1, () => history.run());

  const seen = histories.flatMap((one) =>
    Object.entries(one.seen).filter(([, count]) => count > 0),
  );
  expect(new Set(seen.map(([name]) => name))).toEqual(
    new Set(["keptLoss", "rejection", "lowDiskDeletion", "heldBack", "risk"]),
  );
});

test("a task host frees its cache first, and stops only a task that has grown or is opaque", () => {
  const causes = SEEDS.flatMap((seed) => withSeed(seed, () => runHostHistory(seed)));

  expect(new Set(causes)).toEqual(new Set(["grown", "cache", "opaque"]));
});
