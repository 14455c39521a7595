import { test } from "bun:test";
import { join } from "node:path";
import { expectGolden } from "../../support/golden-file.ts";
import { randomPlacements } from "./random-placements.ts";

const SEEDS = 15;

// The scheduler of 1.5.0 recorded the digests. Rewrite them only for an intended change of placement.
test("random clusters get the assignments that 1.5.0 gives them", async () => {
  const lines = Array.from({ length: SEEDS }, (_, at) => {
    const digest = Bun.SHA256.hash(randomPlacements(at + 1).join("\n"), "hex");
    return `${at + 1} ${digest.slice(0, 12)}\n`;
  });

  await expectGolden(join(import.meta.dir, "digests.txt"), lines.join(""));
});
