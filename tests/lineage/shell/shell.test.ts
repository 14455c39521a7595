import { expect, test } from "bun:test";
import { OUTCOMES_LEVEL } from "../../../engine/model/feature-level.ts";
import { compareSeeds } from "./compare.ts";

test.each([
  ["a rerun with another target", 176, "no loss: a sink lacks rows"],
  ["a rerun with a longer timeout", 20, "no repeat: finished rows are read again"],
  ["a wait for a concurrency key", 33, "quiet: load stuck has no cause"],
  ["an outage at a deadline", 1, "messages: no load done_by"],
  ["a file that arrives in the evening", 6, "recovery: load done_by remains"],
])("the rules of level 11 break a promise after %s (seed %d)", async (_, from, kind) => {
  const failures = await Array.fromAsync(compareSeeds({ from, count: 1 }, OUTCOMES_LEVEL - 1));

  expect(failures.map((failure) => failure.kind)).toContain(kind);
});
