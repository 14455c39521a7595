import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { machineIdLabels } from "../../model/node/machine-id.ts";
import { sleepFile } from "../../storage/small-files/sleep-file.ts";
import { LEADER_DEFAULTS } from "../settings.ts";
import { LedCluster, registration } from "../testing/led-cluster.ts";
import { SleepLog } from "./sleep-log.ts";

const HOUR = 3_600_000;

const parent = mkdtempSync(join(tmpdir(), "nl-sleep-"));
afterAll(() => rmSync(parent, { recursive: true }));

function laptop() {
  const cluster = new LedCluster(1);
  const { nodeId, replica } = cluster.leader();
  const moveTo = (machine: string): void => {
    const labels = machine === "" ? {} : machineIdLabels(machine, { account: "", directory: "" });
    cluster.leading().duties.register({ ...registration(nodeId), labels }, () => {});
    cluster.world.advance(200);
  };
  const { clock, timers } = cluster.world;
  const sleepStore = sleepFile(mkdtempSync(join(parent, "node-")));
  const options = { nodeId, replica, clock, timers, sleepStore, settings: LEADER_DEFAULTS };
  moveTo("laptop");
  return { world: cluster.world, moveTo, start: () => new SleepLog(options) };
}

const hoursAsleep = (log: SleepLog): number => Math.round(log.inactiveMillis(24 * HOUR) / HOUR);

test("a server remembers time asleep after a restart", () => {
  const { world, start } = laptop();
  const first = start();
  world.stall(8 * HOUR);
  world.advance(2_000);

  first.stop();

  expect(hoursAsleep(start())).toBe(8);
});

test("a sleep counts if the cluster was on one machine at that time", () => {
  const { world, start, moveTo } = laptop();
  const log = start();
  world.stall(8 * HOUR);
  world.advance(2_000);

  moveTo("");
  world.stall(2 * HOUR);

  expect(hoursAsleep(log)).toBe(8);
});
