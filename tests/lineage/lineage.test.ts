import { expect, test } from "bun:test";
import { CPU_BOUND_MILLIS } from "../support/cpu-bound.ts";
import { runSequence } from "./sequence.ts";

const FIRST_SEED = Number(process.env["NL_LINEAGE_FROM"] ?? 1);
const SEQUENCES = Number(process.env["NL_LINEAGE_SEQUENCES"] ?? 400);

test("the rerun of an alarm's rerun receives the failure that it reports", async () => {
  expect((await runSequence(9538)).trace).toContain("step alarm after [a:failure] ");
});

test(
  "every reader agrees with the model after each operation of random sequences",
  async () => {
    const reached = { forced: 0, outOfDate: 0, repaired: 0 };

    for (let seed = FIRST_SEED; seed < FIRST_SEED + SEQUENCES; seed++) {
      for (const { model } of (await runSequence(seed)).subjects) {
        const hasFailed = model.works.some(({ end }) => end === "failed");
        reached.forced += Number(model.works.some(({ isForced }) => isForced));
        reached.outOfDate += Number(model.steps.some((step) => model.outOfDate(step).length > 0));
        reached.repaired += Number(hasFailed && model.state === "completed");
      }
    }

    // A sequence that is replayed alone need not reach them.
    const expected = Math.floor(SEQUENCES / 50);
    expect(Math.min(...Object.values(reached))).toBeGreaterThanOrEqual(expected);
  },
  CPU_BOUND_MILLIS,
);
