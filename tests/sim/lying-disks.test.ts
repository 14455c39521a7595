import { describe, expect, setDefaultTimeout, test } from "bun:test";
import { CPU_BOUND_MILLIS } from "../support/cpu-bound.ts";
import { createWorld } from "./layers.ts";
import { runBatch, seedsFrom } from "./run.ts";

const SEEDS = 20;
/** In one seed of ten, no disk loses an entry that matters. */
const SHOWN_MIN = 14;

/** Virtual time is quick; a machine with other things to do is not. */
setDefaultTimeout(CPU_BOUND_MILLIS);

describe("disks that say they are done and are not", () => {
  test("are beyond what Raft bears, and nearly every seed shows it", () => {
    const { failures } = runBatch((seed) => createWorld("lying", seed), seedsFrom(0, SEEDS));

    const properties = failures.map(({ problem }) => problem.split(":")[0]);
    expect(properties.length).toBeGreaterThanOrEqual(SHOWN_MIN);
    expect(properties).toContain("durable before sent");
  });
});
