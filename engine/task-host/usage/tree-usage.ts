import { existsSync, readdirSync } from "node:fs";
import { descendantsOf } from "../drivers/process/process-table.ts";
import { fieldOf, readKernelFile } from "./kernel-files.ts";
import { NO_SAMPLE, type UsageSample } from "./usage-sample.ts";

/** `/proc` counts time in units of 1/USER_HZ, which is 100 on every supported architecture. */
const TICK_MILLIS = 10;
const KIB = 1024;
/** The usage of a larger tree is a lower bound. */
const PROCESSES_MAX = 1_024;

const HAS_CHILDREN_FILES = existsSync("/proc/thread-self/children");

/** The use of a process and its descendants, for a task without a cgroup. */
export function treeSample(rootPid: number): UsageSample {
  let [ticks, privateKib, mappedKib, peakKib] = [0, 0, 0, 0];
  // Parents come first, so a child that is reaped meanwhile is missed instead of counted twice.
  for (const pid of treeOf(rootPid)) {
    ticks += ticksOf(pid);
    const status = readKernelFile(`/proc/${pid}/status`);
    const kib = (name: string): number => fieldOf(status, name) ?? 0;
    privateKib += kib("RssAnon");
    // Processes mostly map the same libraries and shared memory, so the largest counts for all.
    mappedKib = Math.max(mappedKib, kib("RssFile") + kib("RssShmem"));
    peakKib = Math.max(peakKib, kib("VmHWM"));
  }
  if (peakKib === 0) return NO_SAMPLE;
  return {
    memoryBytes: (privateKib + mappedKib) * KIB,
    peakMemoryBytes: peakKib * KIB,
    cpuTimeMillis: ticks * TICK_MILLIS,
    throttledMillis: null,
  };
}

export function treeOf(rootPid: number): readonly number[] {
  const pids = [rootPid];
  if (HAS_CHILDREN_FILES) {
    for (const pid of pids) if (pids.length < PROCESSES_MAX) pids.push(...childrenOf(pid));
  } else {
    pids.push(...descendantsOf(rootPid).map(({ pid }) => pid));
  }
  return pids.slice(0, PROCESSES_MAX);
}

function childrenOf(pid: number): readonly number[] {
  try {
    return readdirSync(`/proc/${pid}/task`)
      .flatMap((thread) => readKernelFile(`/proc/${pid}/task/${thread}/children`).split(" "))
      .filter((word) => word !== "")
      .map(Number);
  } catch {
    // The process has exited.
    return [];
  }
}

/** User and system time of the process and of the children that it has waited for: proc(5). */
function ticksOf(pid: number): number {
  const stat = readKernelFile(`/proc/${pid}/stat`);
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0);
}
