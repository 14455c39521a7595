import { afterAll, describe, expect, test } from "bun:test";
import { runsTier } from "../support/tier.ts";
import { reportDifferences, SeedRunner } from "./batch.ts";
import { noCoverage } from "./coverage.ts";
import { createWorld, LAYER_NAMES } from "./layers.ts";
import { NO_LIMITS, type RunReport, runBatch, total } from "./run.ts";
import { shortfalls } from "./shortfalls.ts";

/** The short form runs the start of one seed in each layer. The long form runs enough to reach rare cases. */

/** These layers have test files of their own. */
const TESTED_ELSEWHERE = ["core", "lying", "sqlite", "temporary"];

const SHORT = { ...NO_LIMITS, untilMillis: 4_000 };

const runner = new SeedRunner();
afterAll(() => runner.stop());

async function checkLayer(
  layer: string,
  longSeeds: number,
  expectRareCases: (reports: readonly RunReport[]) => void,
): Promise<void> {
  const { reports, failures } = runsTier("ci")
    ? await runner.run({ layer, from: 0, count: longSeeds })
    : runBatch((seed) => createWorld(layer, seed, { limits: SHORT }), [0]);

  expect(failures).toEqual([]);
  expect(total(reports, "finished")).toBeGreaterThan(0);
  if (runsTier("ci")) expectRareCases(reports);
}

describe("whole nodes", () => {
  test("keep every property in bad worlds (S1, S3, S19)", () =>
    checkLayer("node", 30, (reports) => {
      expect(shortfalls("node", reports)).toEqual([]);
    }));

  test("keep inputs and last copies while users fill small stores", () =>
    checkLayer("store", 10, (reports) => {
      expect(shortfalls("store", reports)).toEqual([]);
    }));

  test("keep their objects through faults of the bucket and changes of settings", () =>
    checkLayer("bucket", 3, (reports) => {
      expect(shortfalls("bucket", reports)).toEqual([]);
    }));

  test("never overlap attempts that outlive the lease, and lose none in a pause", () =>
    checkLayer("lease", 15, (reports) => {
      expect(shortfalls("lease", reports)).toEqual([]);
    }));

  test("lose exactly what was predicted with each machine", () =>
    checkLayer("machines", 8, (reports) => {
      expect(reports.some(({ coverage }) => coverage.survivedLosses >= 3)).toBe(true);
      expect(reports.some(({ coverage }) => coverage.fatalLosses > 0)).toBe(true);
    }));

  test("give a lying personal worker nothing of other users", () =>
    checkLayer("personal", 6, (reports) => {
      expect(reports.every(({ coverage }) => coverage.personalRuns > 0)).toBe(true);
    }));

  test("run no attempt on two copies of a worker, and take no reboot for a copy", () =>
    checkLayer("clones", 3, (reports) => {
      expect(reports.every(({ coverage }) => coverage.rejectedCopies > 0)).toBe(true);
    }));

  test("S21: start a job with one machine once, and keep its result through an absence", () =>
    checkLayer("bound", 3, (reports) => {
      expect(total(reports, "lostNodes")).toBeGreaterThan(3);
    }));

  test("open a cluster of an older level with every job, also without an absent node", () =>
    checkLayer("old", 12, (reports) => {
      expect(total(reports, "forcedRises")).toBeGreaterThan(2);
      expect(total(reports, "unevenLogs")).toBeGreaterThan(2);
    }));

  test("start one run for each trigger while leaders change", () =>
    checkLayer("triggers", 6, (reports) => {
      expect(total(reports, "fired")).toBeGreaterThan(60);
    }));

  test("let runs and a long queue take turns", () =>
    checkLayer("turns", 5, (reports) => {
      expect(total(reports, "fired")).toBeGreaterThan(40);
    }));

  test("S16: run every due time once while a minority of the clocks is wrong", () =>
    checkLayer("clocks", 6, (reports) => {
      expect(total(reports, "fired")).toBeGreaterThan(60);
    }));

  test("run every wall time once while servers have different time zone rules", () =>
    checkLayer("zones", 8, (reports) => {
      expect(total(reports, "fired")).toBeGreaterThan(16);
    }));

  test("pass each successful run's result to the next, also after an upgrade", () =>
    checkLayer("carry", 4, (reports) => {
      const carrying = reports.filter(({ coverage }) => coverage.carriedResults > 0);
      expect(carrying.some(({ coverage }) => coverage.levelRises > 0)).toBe(true);
    }));

  test("report the loss of kept runs through leader changes", () =>
    checkLayer("keep", 6, (reports) => {
      expect(total(reports, "keptLosses")).toBeGreaterThan(3);
    }));

  test("keep the outcome of each scheduled run through edits, upgrades and full tables", () =>
    checkLayer("records", 4, (reports) => {
      expect(reports.some(({ coverage }) => coverage.recordsWithoutJobs > 0)).toBe(true);
    }));

  test("start no attempt once a pause has reached its node, and run every job afterwards", () =>
    checkLayer("pauses", 6, (reports) => {
      expect(total(reports, "recalledByPause")).toBeGreaterThan(5);
    }));

  test("report each change of a node once, and resolve every alert", () =>
    checkLayer("events", 8, (reports) => {
      expect(reports.some(({ coverage }) => coverage.nodeAlerts > 0)).toBe(true);
    }));

  test("keep most jobs off a broken node, and run every job that has a healthy one", () =>
    checkLayer("broken", 6, (reports) => {
      expect(total(reports, "trials")).toBeGreaterThan(0);
      expect(total(reports, "retriedElsewhere")).toBeGreaterThan(20);
      expect(total(reports, "spared")).toBeGreaterThan(5 * total(reports, "retriedElsewhere"));
    }));
});

test("every layer has a test", async () => {
  const tested = (await Bun.file(import.meta.path).text()).match(/(?<=checkLayer\(")\w+/g) ?? [];

  expect([...tested, ...TESTED_ELSEWHERE].sort()).toEqual(LAYER_NAMES.toSorted());
});

test("a nondeterministic seed fails its batch", () => {
  const report = { seed: 1, hash: 1, millis: 10_000, coverage: noCoverage() };

  expect(reportDifferences([report], [report])).toEqual([]);
  expect(reportDifferences([report], [{ ...report, hash: 2 }])).toHaveLength(1);
});
