import { describe, expect, setDefaultTimeout, test } from "bun:test";
import { CPU_BOUND_MILLIS } from "../../support/cpu-bound.ts";
import { runInParallel } from "../batch.ts";
import { shortfalls } from "../shortfalls.ts";

/** CI runs thousands of seeds. */
const SEEDS = 80;

/** Virtual time is quick; a machine with other things to do is not. */
setDefaultTimeout(CPU_BOUND_MILLIS);

describe("the raft core alone", () => {
  test(`keeps every property in ${SEEDS} bad worlds that were bad enough`, async () => {
    const { reports, failures } = await runInParallel({ layer: "core", from: 0, count: SEEDS });

    expect(failures).toEqual([]);
    expect(shortfalls("core", reports)).toEqual([]);
  });
});
