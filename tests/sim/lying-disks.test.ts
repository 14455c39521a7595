import { describe, expect, test } from "bun:test";
import { createWorld } from "./layers.ts";
import { runBatch, seedsFrom } from "./run.ts";

const SEEDS = 20;
/** In one seed of ten, no disk loses an entry that matters. */
const DETECTED_MIN = 14;

describe("disks that acknowledge writes before they are durable", () => {
  test("violate Raft's assumptions, and nearly every seed detects it", () => {
    const { failures } = runBatch((seed) => createWorld("lying", seed), seedsFrom(0, SEEDS));

    const properties = failures.map(({ problem }) => problem.split(":")[0]);
    expect(properties.length).toBeGreaterThanOrEqual(DETECTED_MIN);
    expect(properties).toContain("durable before sent");
  });
});
