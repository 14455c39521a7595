import type { JobSpec } from "../../model/job-spec.ts";
import { type MeasuredUse, NOT_MEASURED } from "../../model/usage/measured-use.ts";
import { type CgroupPaths, cgroupSample, cgroupTotals, millisOf } from "./cgroup-usage.ts";
import { fieldOf, readKernelFile } from "./kernel-files.ts";
import { TreeUsage } from "./tree-usage.ts";
import { type LiveUse, UsageMeter } from "./usage-meter.ts";
import { largerUse, type UsageSample } from "./usage-sample.ts";

export type ProcessMeter = {
  readonly live: () => LiveUse;
  /** Call it after the process has exited and before its cgroup is removed. */
  readonly finish: () => MeasuredUse;
};

/** A task's cgroup. `isComplete`: the kernel keeps both its peak memory and its CPU time. */
export type MeteredCgroup = { readonly paths: CgroupPaths; readonly isComplete: boolean };

type Child = Pick<Bun.Subprocess, "pid" | "resourceUsage">;

/**
 * Measures a task of a process driver. With a complete cgroup the result is exact, and a short task
 * costs only the reads at its end. Otherwise it is the best of the samples and of getrusage(2).
 */
export function meterProcess(
  child: Child,
  cgroup: MeteredCgroup | null,
  { spec, startedAtMillis }: { readonly spec: JobSpec; readonly startedAtMillis: number },
): ProcessMeter {
  const tree = new TreeUsage(spec);
  const read = (): UsageSample => {
    if (cgroup === null) return tree.sample(child.pid);
    const sample = cgroupSample(cgroup.paths);
    if (sample.cpuTimeMillis !== null) return sample;
    return { ...sample, cpuTimeMillis: tree.sample(child.pid).cpuTimeMillis };
  };
  const meter = new UsageMeter({
    read,
    outlivesTask: cgroup?.isComplete ?? false,
    startedAtMillis,
  });
  const finish = (): MeasuredUse => {
    const use = largerUse(
      meter.stop(),
      cgroup === null ? NOT_MEASURED : cgroupTotals(cgroup.paths),
    );
    return cgroup?.isComplete ? use : largerUse(use, reapedUse(child, tree));
  };
  return { live: () => meter.live(), finish };
}

/** Covers the process and the descendants that were waited for. */
function reapedUse(child: Child, tree: TreeUsage): MeasuredUse {
  const usage = child.resourceUsage();
  if (usage === undefined) return NOT_MEASURED;
  // A child inherits its parent's peak across exec, so only a larger value is the task's own.
  const inheritedBytes = (fieldOf(readKernelFile("/proc/self/status"), "VmHWM") ?? 0) * 1024;
  return {
    peakMemoryBytes:
      usage.maxRSS > inheritedBytes * INHERITED_MARGIN ? tree.correctPeak(usage.maxRSS) : 0,
    cpuTimeMillis: millisOf(Number(usage.cpuTime.total), 1_000),
    throttledMillis: null,
  };
}

/** The kernel's memory counters are approximate. */
const INHERITED_MARGIN = 1.1;
