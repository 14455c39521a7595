import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Lab } from "./lab.ts";

const ROOTS = ["/sys/fs/cgroup", "/sys/fs/cgroup/unified"];
const ROOT = ROOTS.find((root) => existsSync(join(root, "cgroup.controllers"))) ?? "/none";
const TICK_MILLIS = 10;

/** CPU time of one process and its threads, without its children. */
export const processCpuMillis = (pid: number): number => statMillis(pid, 11);

/** CPU time of the descendants that have ended and were waited for. */
export const childrenCpuMillis = (pid: number): number => statMillis(pid, 13);

function statMillis(pid: number, userField: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, "latin1");
  const [user, system] = stat
    .slice(stat.lastIndexOf(")") + 2)
    .split(" ")
    .slice(userField, userField + 2);
  return (Number(user) + Number(system)) * TICK_MILLIS;
}

/**
 * Measures the CPU time of whole process trees with cgroup v2. The times that a parent collects
 * are no substitute: bubblewrap exits without waiting for its children. Needs root; otherwise all
 * results are NaN.
 */
export class CpuMeter {
  readonly #name = `nl-bench-${process.pid}`;

  /** Create it before anything is started, so that everything inherits the cgroup. */
  constructor(lab: Lab) {
    const own = join(ROOT, this.#name);
    const before = cgroupOf(process.pid);
    try {
      mkdirSync(own);
      writeFileSync(join(own, "cgroup.procs"), "0");
    } catch {
      return;
    }
    lab.onClose(async () => {
      writeFileSync(join(ROOT, before, "cgroup.procs"), "0");
      if (readFileSync(join(own, "cgroup.procs"), "latin1") === "") rmdirSync(own);
    });
  }

  /** The benchmark and all that it started, except task hosts, which leave their cgroup. */
  startedMillis(): number {
    return cgroupMillis(this.#name);
  }
}

/** A task host, from shortly after its start, and all its tasks. NaN without root. */
export function hostTreeMillis(hostPid: number): number {
  const own = cgroupOf(hostPid);
  return own.startsWith("/nl/") ? cgroupMillis(join(own, "..")) : Number.NaN;
}

const cgroupOf = (pid: number): string =>
  /^0::(.*)$/m.exec(readFileSync(`/proc/${pid}/cgroup`, "latin1"))?.[1] ?? "";

function cgroupMillis(cgroup: string): number {
  const path = join(ROOT, cgroup, "cpu.stat");
  if (!existsSync(path)) return Number.NaN;
  return Number(/^usage_usec (\d+)/.exec(readFileSync(path, "latin1"))?.[1]) / 1000;
}
