import { expect, test } from "bun:test";
import { DISK_ROWS, LIMITS } from "../../../engine/model/limits.ts";
import { TEST_MILLIS } from "../../support/test-settings.ts";
import { runsTier } from "../../support/tier.ts";
import { OTHER_TABLES } from "../other-tables.ts";
import { runSequence } from "./sequence.ts";

/** So many sequences fill every table. */
const FILLING_SEQUENCES = 120;
const FIRST_SEED = Number(process.env["NL_LINEAGE_FROM"] ?? 1);
const SEQUENCES = Number(
  process.env["NL_LINEAGE_SEQUENCES"] ?? (runsTier("ci") ? FILLING_SEQUENCES : 3),
);

test(
  "time, unrelated work and edits never change what happened, and every table is filled",
  async () => {
    const neverFull = new Set(
      Object.keys(LIMITS).filter(
        (name) => !name.endsWith("Millis") && !(name in OTHER_TABLES || name in DISK_ROWS),
      ),
    );
    // The scheduler enforces this one, and its own tests reach it.
    neverFull.delete("oversubscribedAttempts");
    // These set the size of the memory budget, and bound no table.
    for (const name of ["reservedMemoryBytes", "smallestBudgetBytes"]) neverFull.delete(name);
    // Only the frozen machine fills these.
    for (const name of ["flows", "recentFirings", "unstartedRuns"]) neverFull.delete(name);

    const failed: number[] = [];

    for (let count = 1; count <= SEQUENCES; count++) {
      for (const name of await runOrReport(FIRST_SEED + count - 1, failed)) neverFull.delete(name);
      if (count % 1_000 === 0 || count === SEQUENCES)
        console.log(`${count - failed.length} of ${count} sequences passed`);
    }

    expect(failed).toEqual([]);
    if (SEQUENCES >= FILLING_SEQUENCES) expect([...neverFull]).toEqual([]);
  },
  TEST_MILLIS * Math.ceil(SEQUENCES / 250),
);

test.each([
  ["a backfill runs an edited time among missed ones", 16_100],
  ["the evicted run of a backfill is among missed times", 8_426],
  ["a queued manual run shares its date with another", 17_164],
  ["a dropped time is evicted before its alert begins", 220],
])("the answers are right when %s", async (_, seed) => {
  expect(await runSequence(seed)).toBeInstanceOf(Set);
});

/** A long run continues after a failure, so that it finds all of them. */
async function runOrReport(seed: number, failed: number[]): Promise<Iterable<string>> {
  try {
    return await runSequence(seed);
  } catch (error) {
    if (SEQUENCES <= FILLING_SEQUENCES) throw error;
    console.error(String(error));
    failed.push(seed);
    return [];
  }
}
