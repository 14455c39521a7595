import { afterAll, describe, expect, test } from "bun:test";
import { SeedRunner } from "./batch.ts";
import { shortfalls } from "./shortfalls.ts";

const SEEDS = 30;
const BUCKET_SEEDS = 3;

const runner = new SeedRunner();
afterAll(() => runner.stop());

describe("whole nodes", () => {
  test(`keep every property in ${SEEDS} bad worlds that were bad enough`, async () => {
    const { reports, failures } = await runner.run({ layer: "node", from: 0, count: SEEDS });

    expect(failures).toEqual([]);
    expect(shortfalls("node", reports)).toEqual([]);
  });

  test("keep inputs and last copies while users fill small stores", async () => {
    const batch = { layer: "store", from: 0, count: 10 };

    const { reports, failures } = await runner.run(batch);

    expect(failures).toEqual([]);
    expect(shortfalls("store", reports)).toEqual([]);
  });

  test("keep their objects through faults of the bucket and changes of settings", async () => {
    const batch = { layer: "bucket", from: 0, count: BUCKET_SEEDS };

    const { reports, failures } = await runner.run(batch);

    expect(failures).toEqual([]);
    expect(shortfalls("bucket", reports)).toEqual([]);
  });

  test("never overlap attempts that outlive the lease, and lose none in a pause", async () => {
    const { reports, failures } = await runner.run({ layer: "lease", from: 0, count: 15 });

    expect(failures).toEqual([]);
    expect(shortfalls("lease", reports)).toEqual([]);
  });

  test("lose exactly what was predicted with each machine", async () => {
    const { reports, failures } = await runner.run({ layer: "machines", from: 0, count: 8 });

    expect(failures).toEqual([]);
    expect(reports.some(({ coverage }) => coverage.survivedLosses >= 3)).toBe(true);
    expect(reports.some(({ coverage }) => coverage.fatalLosses > 0)).toBe(true);
  });

  test("give a lying personal worker nothing of other users", async () => {
    const { reports, failures } = await runner.run({ layer: "personal", from: 0, count: 6 });

    expect(failures).toEqual([]);
    expect(reports.every(({ coverage }) => coverage.personalRuns > 0)).toBe(true);
  });

  test("start one run for each trigger while leaders change", async () => {
    const { reports, failures } = await runner.run({ layer: "triggers", from: 0, count: 6 });

    expect(failures).toEqual([]);
    expect(reports.reduce((sum, { coverage }) => sum + coverage.fired, 0)).toBeGreaterThan(60);
  });

  test("let runs and a long queue take turns", async () => {
    const { reports, failures } = await runner.run({ layer: "turns", from: 0, count: 4 });

    expect(failures).toEqual([]);
    expect(reports.reduce((sum, { coverage }) => sum + coverage.fired, 0)).toBeGreaterThan(40);
  });

  test("S16: run every due time once while a minority of the clocks is wrong", async () => {
    const { reports, failures } = await runner.run({ layer: "clocks", from: 0, count: 6 });

    expect(failures).toEqual([]);
    expect(reports.reduce((sum, { coverage }) => sum + coverage.fired, 0)).toBeGreaterThan(60);
  });

  test("run every wall time once while servers have different time zone rules", async () => {
    const { reports, failures } = await runner.run({ layer: "zones", from: 0, count: 8 });

    expect(failures).toEqual([]);
    expect(reports.reduce((sum, { coverage }) => sum + coverage.fired, 0)).toBeGreaterThan(16);
  });

  test("pass each successful run's result to the next, also after an upgrade", async () => {
    const { reports, failures } = await runner.run({ layer: "carry", from: 0, count: 4 });

    expect(failures).toEqual([]);
    const carrying = reports.filter(({ coverage }) => coverage.carriedResults > 0);
    expect(carrying.some(({ coverage }) => coverage.levelRises > 0)).toBe(true);
  });

  test("report the loss of kept runs through leader changes", async () => {
    const { reports, failures } = await runner.run({ layer: "keep", from: 0, count: 6 });

    expect(failures).toEqual([]);
    expect(reports.reduce((sum, { coverage }) => sum + coverage.keptLosses, 0)).toBeGreaterThan(3);
  });

  test("keep the outcome of each scheduled run through edits, upgrades and full tables", async () => {
    const { reports, failures } = await runner.run({ layer: "records", from: 0, count: 4 });

    expect(failures).toEqual([]);
    expect(reports.some(({ coverage }) => coverage.recordsWithoutJobs > 0)).toBe(true);
  });

  test("start no attempt once a pause has reached its node, and run every job afterwards", async () => {
    const { reports, failures } = await runner.run({ layer: "pauses", from: 0, count: 6 });

    expect(failures).toEqual([]);
    const recalled = reports.reduce((sum, { coverage }) => sum + coverage.recalledByPause, 0);
    expect(recalled).toBeGreaterThan(5);
  });

  test("report each change of a node once, and resolve every alert", async () => {
    const { reports, failures } = await runner.run({ layer: "events", from: 0, count: 8 });

    expect(failures).toEqual([]);
    expect(reports.some(({ coverage }) => coverage.nodeAlerts > 0)).toBe(true);
  });

  test("keep most jobs off a broken node, and run every job that has a healthy one", async () => {
    const { reports, failures } = await runner.run({ layer: "broken", from: 0, count: 6 });

    expect(failures).toEqual([]);
    const sum = (what: "trials" | "retriedElsewhere" | "spared"): number =>
      reports.reduce((total, { coverage }) => total + coverage[what], 0);
    expect(sum("trials")).toBeGreaterThan(0);
    expect(sum("retriedElsewhere")).toBeGreaterThan(20);
    expect(sum("spared")).toBeGreaterThan(5 * sum("retriedElsewhere"));
  });
});
