import { afterEach, beforeEach, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type Dockerode from "dockerode";
import { cgroupSample, hasAllTotals } from "./cgroup-usage.ts";
import { meterContainer } from "./container-meter.ts";
import { NO_SAMPLE } from "./usage-sample.ts";

let root = "";
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "nl-usage-"));
});
afterEach(() => rmSync(root, { recursive: true }));

function write(directory: string, files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files)) {
    const path = join(root, directory, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  }
}

const VERSION_2 = {
  "cgroup.controllers": "cpu memory pids\n",
  "cpu.stat": "usage_usec 1500000\nuser_usec 9\nnr_throttled 3\nthrottled_usec 250000\n",
  "memory.current": "3000\n",
  "memory.stat": "anon 1800\ninactive_anon 7\ninactive_file 1000\n",
};
const TOTALS = { peakMemoryBytes: 4096, cpuTimeMillis: 1500, throttledMillis: 250 };

/** Its pid is that of a process outside its cgroup, as for a container on another machine. */
const containerWith = (stats: () => Promise<object>) =>
  ({
    id: "c0ffee",
    inspect: async () => ({ Id: "c0ffee", State: { Pid: process.pid } }),
    stats,
  }) as unknown as Dockerode.Container;

test("reads cgroup v2", () => {
  write("", { ...VERSION_2, "memory.peak": "4096\n" });

  expect(cgroupSample({ kind: "v2", directory: root })).toEqual({ ...TOTALS, memoryBytes: 2000 });
  expect(hasAllTotals({ kind: "v2", directory: root })).toBe(true);
});

test("reads cgroup v1", () => {
  write("", {
    "cpu.stat": "nr_throttled 3\nthrottled_time 250000000\n",
    "cpuacct.usage": "1500000000\n",
    "memory.max_usage_in_bytes": "4096\n",
    "memory.usage_in_bytes": "3000\n",
    "memory.stat": "inactive_file 1\ntotal_inactive_file 1000\n",
  });

  const sample = cgroupSample({ kind: "v1", memory: root, cpu: root, cpuacct: root });

  expect(sample).toEqual({ ...TOTALS, memoryBytes: 2000 });
});

test("a missing file gives an unknown value", () => {
  expect(cgroupSample({ kind: "v2", directory: root })).toEqual(NO_SAMPLE);
  expect(hasAllTotals({ kind: "v2", directory: root })).toBe(false);
});

test("a container keeps its samples when its cgroup is removed, also without memory.peak", () => {
  write("system.slice/docker-c0ffee.scope", VERSION_2);
  const meter = meterContainer(
    containerWith(async () => ({})),
    root,
  );

  rmSync(join(root, "system.slice"), { recursive: true });
  meter.sample();

  expect(meter.stop()).toEqual({ ...TOTALS, peakMemoryBytes: 2000 });
});

test("a container on another machine is measured by its daemon", async () => {
  const running = {
    memory_stats: { usage: 3000, max_usage: 4096, stats: { total_inactive_file: 1000 } },
    cpu_stats: { cpu_usage: { total_usage: 1.5e9 }, throttling_data: { throttled_time: 2.5e8 } },
  };
  const responses = [running];
  const requestedAgain = Promise.withResolvers<void>();
  const stats = async () => {
    if (responses.length === 0) requestedAgain.resolve();
    return responses.pop() ?? { cpu_stats: { cpu_usage: { total_usage: 0 } } };
  };
  const meter = meterContainer(containerWith(stats), root);

  await requestedAgain.promise;

  expect(meter.stop()).toEqual(TOTALS);
});
