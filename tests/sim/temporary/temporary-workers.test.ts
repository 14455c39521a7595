import { expect, test } from "bun:test";
import { runsTier } from "../../support/tier.ts";
import { runInParallel } from "../batch.ts";
import { NodeSimulation } from "../node/node-simulation.ts";
import { NO_LIMITS } from "../run.ts";
import { shortfalls } from "../shortfalls.ts";
import type { SimRandom } from "../world/sim-random.ts";
import { temporaryProfile } from "./temporary-profile.ts";

const FEW_WORKERS = 15;

test(`${FEW_WORKERS} temporary workers come and go, lose no job and leave no record`, () => {
  const profile = (random: SimRandom) => ({
    ...temporaryProfile(random),
    temporaryWorkerCount: FEW_WORKERS,
  });

  const { coverage } = new NodeSimulation(1, null, NO_LIMITS, profile).run();

  expect(coverage.joins).toBeGreaterThanOrEqual(FEW_WORKERS);
  expect(coverage.temporaryRuns).toBeGreaterThan(0);
});

if (runsTier("release")) {
  test("so do 200", async () => {
    const { reports, failures } = await runInParallel({ layer: "temporary", from: 0, count: 2 });

    expect(failures).toEqual([]);
    expect(shortfalls("temporary", reports)).toEqual([]);
  });
}
