import { expect, test } from "bun:test";
import { runsTier } from "../../support/tier.ts";
import { runHistory } from "./history.ts";

const HISTORIES = runsTier("ci") ? 200 : 1;

async function check(seed: number): Promise<void> {
  const failure = await runHistory(seed);
  expect(failure?.kind, failure?.text).toBeUndefined();
}

/** After a change to the generator, `bun run mutants` shows which of these need a new seed. */
test.each([
  ["a run with -p before a deadline", 215],
  ["a retry that finds the inbox emptied", 221],
  ["a backfill of the same instant for another date", 261],
  ["a dependent after the repair of an earlier day", 289],
  ["a failed poll after the day's load", 291],
  ["a late file, and then a missing one", 545],
  ["lost files that are computed again with more rows", 921],
  ["a second poll that has the cursor and finds nothing", 3_416],
  ["the rerun of an empty array", 3_469],
  ["a report's backfill after a change of the load's time", 6_025],
  ["two steps that are computed again during an array", 9_508],
  ["a rerun that empties one of two inboxes", 10_502],
  ["--current for a step whose work has moved to a new step", 13_904],
  ["an empty rerun that makes a kept run a success", 14_961],
  ["the repair of a backfill after that of a later run", 15_207],
  ["an empty rerun whose lost attempt has taken a file", 19_184],
])("every invariant holds with %s (seed %d)", (_, seed) => check(seed));

test(`every invariant holds in ${HISTORIES} random histories`, async () => {
  for (let seed = 1; seed <= HISTORIES; seed++) await check(seed);
});
