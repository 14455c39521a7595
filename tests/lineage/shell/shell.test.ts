import { expect, test } from "bun:test";
import { runsTier } from "../../support/tier.ts";
import { compareSeeds, explain } from "./compare.ts";

const SHORT_COUNT = runsTier("ci") ? 250 : 6;
const HISTORIES = runsTier("release") ? 2_000 : SHORT_COUNT;
const COUNT = Math.min(HISTORIES, 500);
const FIRST_SEEDS = Array.from({ length: HISTORIES / COUNT }, (_, index) => 1 + index * COUNT);

test.each([
  ["a rerun with a longer timeout reads no finished rows again", 20],
  ["a wait for a concurrency key does not end stuck", 33],
  ["a reported wait for a need is not reported again as a skip", 50],
  ["an outage at a deadline sends done_by", 1],
  ["a failure handler that has run does not hold the cursor after a repair", 5_542],
  ["a step in finally does not hold the cursor after a repair", 19_859],
  ["a success between two failures ends the alert, and it begins again", 16_235],
  ["a change of leader adds no run behind one that waits for its key", 13_671],
  ["a time that a short drain loses is stuck", 4_312],
  ["the repair of a failure does not report an earlier dropped time again", 12_053],
  ["a time is skipped behind a run that has a failed step", 7_775],
  ["the repair of an earlier time does not meet a deadline", 6_890],
  ["a time waits behind a run that a new leader has continued", 16_433],
])("%s", (_, seed) => check(seed, 1));

async function check(from: number, count: number): Promise<void> {
  const { value: failure } = await compareSeeds({ from, count }).next();
  expect(failure?.kind, failure && (await explain(failure))).toBeUndefined();
}

test.each(FIRST_SEEDS)(`every promise holds in ${COUNT} histories from seed %d`, (from) =>
  check(from, COUNT),
);
