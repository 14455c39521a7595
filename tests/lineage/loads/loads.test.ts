import { expect, test } from "bun:test";
import { TEST_MILLIS } from "../../support/test-settings.ts";
import { runsTier } from "../../support/tier.ts";
import { ACTIONS, TEAM_ACTIONS } from "./actions.ts";
import { runSequence } from "./sequence.ts";

const FIRST_SEED = Number(process.env["NL_LINEAGE_FROM"] ?? 1);
const SEQUENCES = Number(process.env["NL_LINEAGE_SEQUENCES"] ?? (runsTier("ci") ? 400 : 30));
/** A run of more sequences continues after a failure, so that it finds all of them. */
const STOPPING_MAX = 400;

test("a deadline alerts for a time that was backfilled and then edited away", () =>
  runSequence(4_078));

test.each([15_173, 17_750])(
  "a backfill's success ends the alert done_by at once (seed %d)",
  (seed) => runSequence(seed),
);

test("one step of a changed definition cannot advance the value without the others", () =>
  runSequence(157, TEAM_ACTIONS));

test.each([
  ["fails, is rerun, backfilled, edited, handed over or restored", ACTIONS, SEQUENCES],
  ["a team repairs, and whatever is removed", TEAM_ACTIONS, Math.ceil(SEQUENCES / 3)],
] as const)(
  "whatever %s, no row is skipped",
  async (_, actions, sequences) => {
    const failed: number[] = [];

    for (let count = 1; count <= sequences; count++) {
      const seed = FIRST_SEED + count - 1;
      await runSequence(seed, actions).catch((error) => {
        if (SEQUENCES <= STOPPING_MAX) throw error;
        console.error(String(error));
        failed.push(seed);
      });
      if (count % 1_000 === 0 || count === sequences)
        console.log(`${count - failed.length} of ${count} sequences passed`);
    }

    expect(failed).toEqual([]);
  },
  TEST_MILLIS * Math.ceil(SEQUENCES / 500),
);
