import { describe, expect, test } from "bun:test";
import { reportDifferences } from "./batch.ts";
import { noCoverage } from "./coverage.ts";
import { createWorld, LAYER_NAMES } from "./layers.ts";
import { runBatch, seedsFrom, total } from "./run.ts";

/** A few seeds of each layer, in this process. `batches.test.ts` runs enough to reach rare cases. */

/** These layers have test files of their own. */
const TESTED_ELSEWHERE = ["core", "lying", "sqlite", "temporary"];

describe("whole nodes", () => {
  test.each(LAYER_NAMES.filter((layer) => !TESTED_ELSEWHERE.includes(layer)))(
    "keep every property in the layer %s (S1, S3, S19)",
    (layer) => {
      const seeds = seedsFrom(0, layer === "node" ? 3 : 1);

      const { reports, failures } = runBatch((seed) => createWorld(layer, seed), seeds);

      expect(failures).toEqual([]);
      expect(total(reports, "finished")).toBeGreaterThan(0);
    },
  );

  test("a nondeterministic seed fails its batch", () => {
    const report = { seed: 1, hash: 1, millis: 10_000, coverage: noCoverage() };

    expect(reportDifferences([report], [report])).toEqual([]);
    expect(reportDifferences([report], [{ ...report, hash: 2 }])).toHaveLength(1);
  });
});
