import { expect, test } from "bun:test";
import { join } from "node:path";
import { expectGolden } from "../../support/golden-file.ts";
import { runsTier } from "../../support/tier.ts";
import { randomPlacements } from "./random-placements.ts";

const PATH = join(import.meta.dir, "digests.txt");

function digestsOf(seeds: number): string {
  const lines = Array.from({ length: seeds }, (_, at) => {
    const digest = Bun.SHA256.hash(randomPlacements(at + 1).join("\n"), "hex");
    return `${at + 1} ${digest.slice(0, 12)}\n`;
  });
  return lines.join("");
}

// The scheduler of 1.5.0 recorded the digests. Rewrite them, in the CI tier, only if placement is to change.
test("random clusters get the assignments that 1.5.0 gives them", async () => {
  if (runsTier("ci")) await expectGolden(PATH, digestsOf(100));
  else expect(await Bun.file(PATH).text()).toStartWith(digestsOf(5));
});
