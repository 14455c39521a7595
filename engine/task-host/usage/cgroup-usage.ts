import { existsSync } from "node:fs";
import type { MeasuredUse } from "../../model/usage/measured-use.ts";
import { fieldOf, numberOf, readKernelFile } from "./kernel-files.ts";
import type { UsageSample } from "./usage-sample.ts";

/** The directories of one cgroup. Version 1 has one for each controller. */
export type CgroupPaths =
  | { readonly kind: "v2"; readonly directory: string }
  | {
      readonly kind: "v1";
      readonly memory: string;
      readonly cpu: string;
      readonly cpuacct: string;
    };

const MICROS_PER_MILLI = 1_000;
const NANOS_PER_MILLI = 1_000_000;

/** The totals since the cgroup was created: two reads with version 2, three with version 1. */
export function cgroupTotals(paths: CgroupPaths, read = readKernelFile): MeasuredUse {
  if (paths.kind === "v2") {
    const cpu = read(`${paths.directory}/cpu.stat`);
    return {
      // The file exists since Linux 5.19.
      peakMemoryBytes: numberOf(read(`${paths.directory}/memory.peak`)) ?? 0,
      cpuTimeMillis: millisOf(fieldOf(cpu, "usage_usec"), MICROS_PER_MILLI),
      throttledMillis: millisOf(fieldOf(cpu, "throttled_usec"), MICROS_PER_MILLI),
    };
  }
  const cpu = read(`${paths.cpu}/cpu.stat`);
  return {
    peakMemoryBytes: numberOf(read(`${paths.memory}/memory.max_usage_in_bytes`)) ?? 0,
    cpuTimeMillis: millisOf(numberOf(read(`${paths.cpuacct}/cpuacct.usage`)), NANOS_PER_MILLI),
    throttledMillis: millisOf(fieldOf(cpu, "throttled_time"), NANOS_PER_MILLI),
  };
}

/** Whether the kernel keeps both the peak memory and the CPU time of such a cgroup. */
export const hasAllTotals = (paths: CgroupPaths): boolean =>
  existsSync(
    paths.kind === "v2" ? `${paths.directory}/memory.peak` : `${paths.cpuacct}/cpuacct.usage`,
  );

export const cgroupSample = (paths: CgroupPaths): UsageSample => ({
  ...cgroupTotals(paths),
  memoryBytes: workingSetBytes(paths),
});

/** Rounds up, so that a short task is not shown as having used nothing. */
export const millisOf = (value: number | null, perMilli: number): number | null =>
  value === null ? null : Math.ceil(value / perMilli);

/** Excludes the file cache that the kernel reclaims first, as `docker stats` does. */
function workingSetBytes(paths: CgroupPaths): number | null {
  const [directory, file, cache] =
    paths.kind === "v2"
      ? [paths.directory, "memory.current", "inactive_file"]
      : [paths.memory, "memory.usage_in_bytes", "total_inactive_file"];
  const used = numberOf(readKernelFile(`${directory}/${file}`));
  if (used === null) return null;
  return Math.max(0, used - (fieldOf(readKernelFile(`${directory}/memory.stat`), cache) ?? 0));
}
