import { afterEach, beforeEach, expect, jest, spyOn, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import type { Task } from "../tasks/task.ts";
import * as bootClock from "./boot-clock.ts";
import { bootMillis } from "./boot-clock.ts";
import { LeaseFile } from "./lease-file.ts";
import { LeaseGuard } from "./lease-guard.ts";

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "nl-lease-"));
});
afterEach(() => {
  jest.useRealTimers();
  rmSync(directory, { recursive: true, force: true });
});

test("a lease that expired during suspend is enforced even if a new one arrives first", () => {
  const stops: string[] = [];
  const spec = { ...SPEC_DEFAULTS, killGraceMillis: 300_000, onLost: "rerun" };
  const stop = (reason: string, graceMillis: number) => stops.push(`${reason} ${graceMillis}`);
  const task = { request: { spec }, stop } as unknown as Task;
  const running: Task[] = [];
  const file = new LeaseFile(join(directory, "lease.json"));
  const guard = new LeaseGuard({ file, hasTasks: () => true, fenced: () => running });
  let nowMillis = 1_000;
  using _clock = spyOn(bootClock, "bootMillis").mockImplementation(() => nowMillis);
  const times = { termAfterMillis: 150, killAfterMillis: 250, servers: [] };
  guard.renew({ sentAtBootMillis: bootMillis(), ...times });
  running.push(task);

  // Simulates a suspend: no timer runs, while the boot clock advances.
  nowMillis += 400;
  guard.renew({ sentAtBootMillis: bootMillis(), ...times });

  expect(stops).toEqual(["lease 0"]);
});

test("a lease from before a machine pause allows no starts", () => {
  let isPaused = false;
  const pauses = { check: () => isPaused };
  const file = new LeaseFile(join(directory, "lease.json"));
  const guard = new LeaseGuard({ file, hasTasks: () => true, fenced: () => [], pauses });
  const old = {
    sentAtBootMillis: bootMillis() - 20,
    termAfterMillis: 600_000,
    killAfterMillis: 660_000,
    servers: [],
  };
  guard.renew({ ...old, sentAtBootMillis: old.sentAtBootMillis - 20 });
  const before = guard.holds();

  isPaused = true;
  guard.renew(old);

  expect([before, guard.holds()]).toEqual([true, false]);
});

test("S5: a fenced task gets its grace period, but never beyond the lease", () => {
  const stops: [string, number][] = [];
  const taskWith = (killGraceMillis: number) => {
    const stop = (reason: string, graceMillis: number) => stops.push([reason, graceMillis]);
    return { request: { spec: { ...SPEC_DEFAULTS, killGraceMillis } }, stop } as unknown as Task;
  };
  const file = new LeaseFile(join(directory, "lease.json"));
  const running: Task[] = [];
  const guard = new LeaseGuard({ file, hasTasks: () => true, fenced: () => running });
  const times = { termAfterMillis: 1_000, killAfterMillis: 61_000, servers: [] };

  guard.renew({ sentAtBootMillis: bootMillis() - 1_000, ...times });
  running.push(taskWith(3_000), taskWith(300_000));

  guard.enforce();

  running.length = 0;
  guard.enforce();
  const [[, own = 0] = [], [, rest = 0] = []] = stops;
  expect(own).toBe(3_000);
  expect(rest).toBeGreaterThan(own);
  expect(rest).toBeLessThanOrEqual(60_000);
});

test("terminates and kills a task at the times of its lease, without any call", () => {
  jest.useFakeTimers();
  const from = Date.now();
  using _clock = spyOn(bootClock, "bootMillis").mockImplementation(() => Date.now() - from);
  const stops: { atMillis: number; graceMillis: number }[] = [];
  const stop = (_: string, graceMillis: number) =>
    stops.push({ atMillis: bootMillis(), graceMillis });
  const task = { request: { spec: SPEC_DEFAULTS }, stop } as unknown as Task;
  const file = new LeaseFile(join(directory, "lease.json"));
  const running: Task[] = [];
  const guard = new LeaseGuard({
    file,
    hasTasks: () => true,
    fenced: () => running,
    pauses: { check: () => false },
  });
  guard.renew({ sentAtBootMillis: 0, termAfterMillis: 1_500, killAfterMillis: 2_100, servers: [] });
  running.push(task);

  guard.enforce();
  jest.advanceTimersByTime(10_000);

  expect(stops).toEqual([
    { atMillis: 1_500, graceMillis: 600 },
    { atMillis: 2_100, graceMillis: 0 },
  ]);
});
