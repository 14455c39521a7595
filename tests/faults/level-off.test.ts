import { expect, test } from "bun:test";
import { findGrowth, RESOURCES, type Usage, withoutTaskPeaks } from "./level-off.ts";

const LEVEL: Usage = {
  ...{ "memory MiB": 100, "disk MiB": 10, inodes: 200 },
  ...{ "open files": 60, cgroups: 20, processes: 10 },
};

const hour = (usage: (minute: number) => Partial<Usage>): readonly Usage[] =>
  Array.from({ length: 60 }, (_, minute) => ({ ...LEVEL, ...usage(minute) }));

test.each([...RESOURCES])("reports %s that keeps growing", (name) => {
  const samples = hour((minute) => ({ [name]: LEVEL[name] + 2 * minute }));

  for (const compared of [samples, withoutTaskPeaks(samples, 6)])
    expect(findGrowth(compared)).toEqual([expect.stringContaining(`${name} grew from`)]);
});

test("tasks that take longer at the end are no growth, but a leak below them is", () => {
  const ofTasks = (at: number): number => (at % 6 < (at < 40 ? 2 : 5) ? 51 : 0);
  const withLeak = (perSample: number): readonly Usage[] =>
    withoutTaskPeaks(
      hour((at) => ({ "open files": 43 + ofTasks(at) + perSample * at })),
      6,
    );

  expect(findGrowth(withLeak(0))).toEqual([]);
  expect(findGrowth(withLeak(1))).toEqual([expect.stringContaining("open files grew from")]);
});

test("accepts growth at the start, and single peaks", () => {
  const samples = hour((minute) => ({ inodes: minute === 58 ? 9_000 : Math.min(minute, 12) * 50 }));

  expect(findGrowth(samples)).toEqual([]);
});

test("does not accept missing measurements", () => {
  expect(findGrowth([])).not.toEqual([]);
  expect(findGrowth(hour(() => ({ cgroups: 0 })))).not.toEqual([]);
});
