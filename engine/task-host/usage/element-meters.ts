import { closeSync, openSync, readSync, writeSync } from "node:fs";
import { orNull, succeeds } from "../../lib/result.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { type MeasuredUse, NOT_MEASURED } from "../../model/usage/measured-use.ts";
import { type CgroupPaths, cgroupSample, cgroupTotals } from "./cgroup-usage.ts";
import { numberOf, OpenKernelFiles } from "./kernel-files.ts";
import type { MeteredCgroup } from "./process-meter.ts";
import { TreeUsage } from "./tree-usage.ts";
import { type LiveUse, UsageMeter } from "./usage-meter.ts";
import { largerUse, NO_SAMPLE, type UsageSample } from "./usage-sample.ts";

/** What the starter collected from the element's processes with wait4(2). */
type Reaped = { readonly cpuTimeMillis: number; readonly peakMemoryBytes: number };

export type ElementMeter = {
  readonly live: () => LiveUse;
  /** `reaped` is null if the starter died. */
  readonly finish: (reaped: Reaped | null) => MeasuredUse;
};

/** The most memory that earlier elements may leave charged to the cgroup, mostly as file cache. */
const LEFTOVER_BYTES_MAX = 16 * 1024 * 1024;

/** Measures each of the elements that use one cgroup in turn as if it had its own. */
export class ElementMeters {
  readonly #paths: CgroupPaths | null;
  readonly #files = new OpenKernelFiles();
  readonly #buffer = Buffer.alloc(32);
  /** Version 2 resets the peak only for the descriptor that was written to. Null if it cannot. */
  #peakFd: number | null;
  #before: MeasuredUse | null = null;
  /** The memory in use before the first element, and how much more before the current one. */
  #emptyBytes: number | null = null;
  #leftoverBytes = 0;
  #startedAtMillis = 0;

  constructor(cgroup: MeteredCgroup | null) {
    this.#paths = cgroup?.paths ?? null;
    this.#peakFd = this.#paths && openPeak(this.#paths);
  }

  /** Call it before each element starts. */
  reset(): void {
    this.#startedAtMillis = performance.now();
    if (this.#paths === null) return;
    this.#before ??= cgroupTotals(this.#paths, this.#files.read);
    const fd = this.#peakFd;
    if (fd !== null) succeeds(() => writeSync(fd, "0"));
    const usedBytes = this.usedBytes();
    this.#emptyBytes ??= usedBytes;
    this.#leftoverBytes = Math.max(0, usedBytes - this.#emptyBytes);
  }

  /** `findMain` returns the host pid of the element's main process, or null. */
  start(spec: JobSpec, findMain: () => number | null): ElementMeter {
    const tree = new TreeUsage(spec);
    const paths = this.#paths;
    let mainPid: number | null = null;
    const read = (): UsageSample => {
      if (paths !== null) return this.#ownSample(cgroupSample(paths));
      mainPid ??= findMain();
      return mainPid === null ? NO_SAMPLE : tree.sample(mainPid);
    };
    const meter = new UsageMeter({
      read,
      outlivesTask: this.#peakFd !== null,
      startedAtMillis: this.#startedAtMillis,
    });
    const finish = (reaped: Reaped | null): MeasuredUse => {
      const totals = paths && cgroupTotals(paths, this.#files.read);
      const use = largerUse(meter.stop(), totals === null ? NOT_MEASURED : this.#own(totals));
      this.#before = totals;
      const isExact = this.#peakFd !== null && use.cpuTimeMillis !== null;
      if (isExact) return use;
      const peakMemoryBytes = tree.correctPeak(reaped?.peakMemoryBytes ?? 0);
      return largerUse(use, { ...NOT_MEASURED, ...reaped, peakMemoryBytes });
    };
    return { live: () => meter.live(), finish };
  }

  /** Whether the last element left so little memory behind that the next can be measured. */
  isClean(): boolean {
    return this.usedBytes() - (this.#emptyBytes ?? 0) <= LEFTOVER_BYTES_MAX;
  }

  close(): void {
    this.#files.close();
    if (this.#peakFd !== null) closeSync(this.#peakFd);
    this.#peakFd = null;
  }

  #ownSample(sample: UsageSample): UsageSample {
    return { ...this.#own(sample), memoryBytes: sample.memoryBytes };
  }

  #own(totals: MeasuredUse): MeasuredUse {
    const before = this.#before ?? NOT_MEASURED;
    // A peak that cannot be reset is this element's only if it has risen.
    const risen = totals.peakMemoryBytes > before.peakMemoryBytes ? totals.peakMemoryBytes : 0;
    const peakBytes = this.#peakFd === null ? risen : this.#readPeak(this.#peakFd);
    return {
      peakMemoryBytes: Math.max(0, peakBytes - this.#leftoverBytes),
      cpuTimeMillis: since(totals.cpuTimeMillis, before.cpuTimeMillis),
      throttledMillis: since(totals.throttledMillis, before.throttledMillis),
    };
  }

  /** 0 once Docker has removed the cgroup with its container. */
  #readPeak(fd: number): number {
    const length = orNull(() => readSync(fd, this.#buffer, 0, this.#buffer.length, 0)) ?? 0;
    return Number(this.#buffer.toString("latin1", 0, length));
  }

  /** All memory that is charged to the cgroup; 0 without one. */
  usedBytes(): number {
    const paths = this.#paths;
    if (paths === null) return 0;
    const file =
      paths.kind === "v2"
        ? `${paths.directory}/memory.current`
        : `${paths.memory}/memory.usage_in_bytes`;
    return numberOf(this.#files.read(file)) ?? 0;
  }
}

const since = (now: number | null, before: number | null): number | null =>
  now === null ? null : now - (before ?? 0);

/** Version 2 can reset the peak since Linux 6.12. */
function openPeak(paths: CgroupPaths): number | null {
  const file =
    paths.kind === "v2"
      ? `${paths.directory}/memory.peak`
      : `${paths.memory}/memory.max_usage_in_bytes`;
  let fd: number | null = null;
  try {
    fd = openSync(file, "r+");
    writeSync(fd, "0");
    return fd;
  } catch {
    if (fd !== null) closeSync(fd);
    return null;
  }
}
