import { existsSync, readdirSync } from "node:fs";
import { orNull } from "../../lib/result.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { enforcedLimit } from "../../model/jobs/here.ts";
import { descendantsOf } from "../drivers/process/process-table.ts";
import { fieldOf, readKernelFile } from "./kernel-files.ts";
import { NO_SAMPLE, type UsageSample } from "./usage-sample.ts";

/** `/proc` counts time in units of 1/USER_HZ, which is 100 on every supported architecture. */
const TICK_MILLIS = 10;
const KIB = 1024;
/** The usage of a larger tree is a lower bound. */
const PROCESSES_MAX = 1_024;

const HAS_CHILDREN_FILES = existsSync("/proc/thread-self/children");

type ProcessMemory = { readonly pid: number; readonly ownKib: number };

/**
 * Measures a process and its descendants, for a task without a cgroup.
 *
 * Resident sizes include mapped files, and repeat the pages that forks share. A kernel's limit kills
 * for neither. A figure above the task's limit is therefore corrected, because nl reports it as an
 * excess. Others are not, because that would walk page tables for every sample.
 */
export class TreeUsage {
  readonly #limitBytes: number;
  /** The most that one process has had resident of mapped files. */
  #fileBytes = 0;
  /** Once the excess is proven, the tree may be of any size, and its sum is no longer corrected. */
  #hasExceeded = false;

  constructor(spec: JobSpec) {
    this.#limitBytes = enforcedLimit(spec, "memoryBytes", spec.resources.memoryBytes);
  }

  sample(rootPid: number): UsageSample {
    let [ticks, privateKib, mappedKib, peakKib] = [0, 0, 0, 0];
    const processes: ProcessMemory[] = [];
    // Parents come first, so a child that is reaped meanwhile is missed instead of counted twice.
    for (const pid of treeOf(rootPid)) {
      ticks += ticksOf(pid);
      const status = readKernelFile(`/proc/${pid}/status`);
      const kib = (name: string): number => fieldOf(status, name) ?? 0;
      privateKib += kib("RssAnon");
      // Processes mostly map the same libraries and shared memory, so the largest counts for all.
      mappedKib = Math.max(mappedKib, kib("RssFile") + kib("RssShmem"));
      peakKib = Math.max(peakKib, kib("VmHWM"));
      this.#fileBytes = Math.max(this.#fileBytes, kib("RssFile") * KIB);
      processes.push({ pid, ownKib: kib("RssAnon") + kib("RssShmem") });
    }
    if (peakKib === 0) return NO_SAMPLE;
    const residentBytes = (privateKib + mappedKib) * KIB;
    return {
      memoryBytes: this.#correctSum(residentBytes, processes),
      peakMemoryBytes: this.correctPeak(peakKib * KIB),
      cpuTimeMillis: ticks * TICK_MILLIS,
      throttledMillis: null,
    };
  }

  /** Takes the peak resident size of one process. */
  correctPeak(bytes: number): number {
    return bytes > this.#limitBytes ? Math.max(0, bytes - this.#fileBytes) : bytes;
  }

  #correctSum(bytes: number, processes: readonly ProcessMemory[]): number {
    if (bytes <= this.#limitBytes || this.#hasExceeded) return bytes;
    const largestKib = Math.max(...processes.map(({ ownKib }) => ownKib));
    const readShares = (): number =>
      processes.reduce((sum, { pid }) => sum + proportionalKib(pid), 0);
    const firstKib = readShares();
    // A process that exits during a reading leaves its share to those that are read later.
    const sharesKib = firstKib * KIB > this.#limitBytes ? readShares() : firstKib;
    const ownBytes = Math.max(largestKib, sharesKib) * KIB;
    this.#hasExceeded = ownBytes > this.#limitBytes;
    return ownBytes;
  }
}

/** Each page is divided among the processes that share it. 0 before Linux 5.3. */
function proportionalKib(pid: number): number {
  const rollup = readKernelFile(`/proc/${pid}/smaps_rollup`);
  return (fieldOf(rollup, "Pss_Anon") ?? 0) + (fieldOf(rollup, "Pss_Shmem") ?? 0);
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

/** Empty if the process has exited. */
function childrenOf(pid: number): readonly number[] {
  const threads = orNull(() => readdirSync(`/proc/${pid}/task`)) ?? [];
  return threads
    .flatMap((thread) => readKernelFile(`/proc/${pid}/task/${thread}/children`).split(" "))
    .filter((word) => word !== "")
    .map(Number);
}

/** User and system time of the process and of the children that it has waited for: proc(5). */
function ticksOf(pid: number): number {
  const stat = readKernelFile(`/proc/${pid}/stat`);
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0);
}
