import { afterAll, afterEach, describe, expect, jest, spyOn, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { NOT_MEASURED, peakMemoryOf } from "../../model/usage/measured-use.ts";
import { specWith } from "../../state/testing/test-cluster.ts";
import { type CgroupPaths, hasAllTotals } from "./cgroup-usage.ts";
import { ElementMeters } from "./element-meters.ts";
import { meterProcess } from "./process-meter.ts";
import { UsageMeter } from "./usage-meter.ts";
import { largerUse, NO_SAMPLE, type UsageSample } from "./usage-sample.ts";

/** Which source each figure comes from, for each kind of cgroup and without one. */

const MIB = 2 ** 20;
const root = mkdtempSync(join(tmpdir(), "nl-meters-"));
afterAll(() => rmSync(root, { recursive: true }));
afterEach(() => jest.useRealTimers());

const FILES = {
  v1: { peak: "memory.max_usage_in_bytes", used: "memory.usage_in_bytes", cpu: "cpuacct.usage" },
  v2: { peak: "memory.peak", used: "memory.current", cpu: "cpu.stat" },
} as const;

/** A directory with the counters that were set. Memory is in MiB, and CPU time in milliseconds. */
function fakeCgroup(kind: CgroupPaths["kind"]) {
  const directory = join(root, crypto.randomUUID());
  mkdirSync(directory);
  const paths: CgroupPaths =
    kind === "v2"
      ? { kind, directory }
      : { kind, memory: directory, cpu: directory, cpuacct: directory };
  const set = ({ peak, used, cpu }: { peak?: number; used?: number; cpu?: number }): void => {
    const write = (file: string, text: string) => writeFileSync(join(directory, file), `${text}\n`);
    if (peak !== undefined) write(FILES[kind].peak, `${peak * MIB}`);
    if (used !== undefined) write(FILES[kind].used, `${used * MIB}`);
    if (cpu !== undefined)
      write(FILES[kind].cpu, kind === "v2" ? `usage_usec ${cpu * 1e3}` : `${cpu * 1e6}`);
  };
  return { paths, set };
}

describe.each(["v1", "v2"] as const)("the elements in a cgroup of %s", (kind) => {
  const reaped = { cpuTimeMillis: 900, peakMemoryBytes: 7 * MIB };

  function measurer(first: { peak?: number; used: number; cpu: number }) {
    const { paths, set } = fakeCgroup(kind);
    set(first);
    const meters = new ElementMeters({ paths, isComplete: true });
    const measure = (after: Parameters<typeof set>[0]) => {
      meters.reset();
      const meter = meters.start(specWith(), () => null);
      set(after);
      const { peakMemoryBytes, cpuTimeMillis } = meter.finish(reaped);
      return [peakMemoryBytes / MIB, cpuTimeMillis];
    };
    return { meters, set, measure, [Symbol.dispose]: () => meters.close() };
  }

  test("each have their own peak, without what earlier ones have left", () => {
    using cgroup = measurer({ peak: 1, used: 1, cpu: 0 });

    expect(cgroup.measure({ peak: 50, used: 3, cpu: 10 })).toEqual([50, 10]);
    expect(cgroup.measure({ peak: 6, used: 3, cpu: 15 })).toEqual([4, 5]);
  });

  test("use the starter's figures if the peak cannot be reset, and has not risen", () => {
    using cgroup = measurer({ used: 1, cpu: 0 });

    expect(cgroup.measure({ peak: 50, cpu: 10 })).toEqual([50, 900]);
    expect(cgroup.measure({ peak: 50, cpu: 1_010 })).toEqual([7, 1_000]);
  });

  test("share it only while little memory is left behind", () => {
    using cgroup = measurer({ peak: 100, used: 100, cpu: 0 });
    cgroup.meters.reset();
    const isCleanWith = (used: number): boolean => {
      cgroup.set({ used });
      return cgroup.meters.isClean();
    };

    expect([116, 117].map(isCleanWith)).toEqual([true, false]);
  });

  test("have all totals only with the file that the kernel may lack", () => {
    const { paths, set } = fakeCgroup(kind);
    set(kind === "v2" ? { cpu: 1 } : { peak: 1 });
    expect(hasAllTotals(paths)).toBe(false);

    set({ cpu: 1, peak: 1 });

    expect(hasAllTotals(paths)).toBe(true);
  });
});

test("without a cgroup, an element is measured from its main process once that is found", () => {
  const meters = new ElementMeters(null);
  const pids = [null, process.pid];
  meters.reset();
  const meter = meters.start(specWith(), () => pids.shift() ?? null);

  expect(meter.live().memoryUsedBytes).toBeUndefined();
  expect(meter.live().memoryUsedBytes).toBeGreaterThan(0);
  expect(meter.finish({ cpuTimeMillis: 1e9, peakMemoryBytes: 0 }).cpuTimeMillis).toBe(1e9);
  expect(meters.isClean()).toBe(true);
});

describe("a process", () => {
  const HUGE = 2 ** 40;
  const start = { spec: specWith({ here: "/" }), startedAtMillis: performance.now() };
  const child = (maxRSS?: number) =>
    ({
      pid: process.pid,
      resourceUsage: () => maxRSS && { maxRSS, cpuTime: { user: 1e12, system: 0, total: 1e12 } },
    }) as unknown as Parameters<typeof meterProcess>[0];

  test("with a complete cgroup has exactly the cgroup's figures", () => {
    const { paths, set } = fakeCgroup("v2");
    set({ peak: 5, used: 2, cpu: 3 });
    const meter = meterProcess(child(HUGE), { paths, isComplete: true }, start);

    expect(meter.live()).toMatchObject({ memoryUsedBytes: 2 * MIB, cpuTimeMillis: 3 });
    expect(meter.finish()).toMatchObject({ peakMemoryBytes: 5 * MIB, cpuTimeMillis: 3 });
  });

  test("with a cgroup that counts no CPU time takes that from elsewhere", () => {
    const { paths, set } = fakeCgroup("v1");
    set({ peak: 5, used: 2 });
    const meter = meterProcess(child(1), { paths, isComplete: false }, start);

    expect(meter.live().cpuTimeMillis).toBeGreaterThan(0);
    expect(meter.finish()).toMatchObject({ peakMemoryBytes: 5 * MIB, cpuTimeMillis: 1e9 });
  });

  test.each([
    [HUGE, HUGE],
    [1, 0],
    [undefined, 0],
  ])("without a cgroup and a resident size of %p has the peak %d", (maxRSS, peakMemoryBytes) => {
    expect(meterProcess(child(maxRSS), null, start).finish()).toMatchObject({ peakMemoryBytes });
  });
});

describe("a meter", () => {
  test.each([
    [true, 500],
    [false, undefined],
  ])("whose counters start with the task (%p) has the first rate %p", (outlivesTask, rate) => {
    using now = spyOn(performance, "now").mockReturnValue(0);
    let cpuTimeMillis: number | null = null;
    const meter = new UsageMeter({ read: () => ({ ...NO_SAMPLE, cpuTimeMillis }), outlivesTask });
    const rateAt = (millis: number, used: number | null) => {
      now.mockReturnValue(millis);
      cpuTimeMillis = used;
      return meter.live().cpuUsedMillis;
    };

    expect(rateAt(1_000, 500)).toBe(rate);
    expect(rateAt(1_400, 900)).toBe(rate);
    expect(rateAt(2_000, 2_500)).toBe(2_000);
    expect(rateAt(3_000, null)).toBeUndefined();
    meter.stop();
  });

  test.each([
    [true, 0],
    [false, 4],
  ])("whose totals outlive the task (%p) reads %d times in 100 ms", (outlivesTask, count) => {
    jest.useFakeTimers();
    const read = jest.fn(() => NO_SAMPLE);
    const meter = new UsageMeter({ read, outlivesTask });

    jest.advanceTimersByTime(100);
    meter.stop();
    meter.sample();

    expect(read).toHaveBeenCalledTimes(count);
  });

  test("starts no reading while another is under way", () => {
    const read = jest.fn(() => Promise.withResolvers<UsageSample>().promise);
    const meter = new UsageMeter({ read, outlivesTask: true });

    meter.sample();
    meter.sample();
    meter.stop();

    expect(read).toHaveBeenCalledTimes(1);
  });
});

test("two lower bounds give the larger, and a figure that only one has", () => {
  const one = { peakMemoryBytes: 1, cpuTimeMillis: 5, throttledMillis: null };
  const other = { peakMemoryBytes: 2, cpuTimeMillis: 7, throttledMillis: 3 };

  expect(largerUse(one, other)).toEqual(other);
  expect(largerUse(other, one)).toEqual(other);
  expect(largerUse(NOT_MEASURED, NOT_MEASURED)).toEqual(NOT_MEASURED);
  expect([one, NOT_MEASURED].map(peakMemoryOf)).toEqual([1, null]);
});
