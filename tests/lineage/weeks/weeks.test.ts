import { test } from "bun:test";
import { CPU_BOUND_MILLIS } from "../../support/cpu-bound.ts";
import { runSequence } from "./sequence.ts";

// Fails as long as the outcome of a scheduled run is rebuilt from stores that expire separately.
test.failing(
  "time, unrelated work and edits never change what happened",
  async () => {
    for (let seed = 1; seed <= 100; seed++) await runSequence(seed);
  },
  CPU_BOUND_MILLIS,
);
