import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { readdir, rmdir } from "node:fs/promises";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { succeeds } from "../../../lib/result.ts";
import type { Resources } from "../../../model/job-spec.ts";
import { tryReadFile } from "../../../storage/small-files/try-read-file.ts";
import { type CgroupPaths, hasAllTotals } from "../../usage/cgroup-usage.ts";
import { fieldOf, readKernelFile } from "../../usage/kernel-files.ts";
import type { MeteredCgroup } from "../../usage/process-meter.ts";
import { sendSignal } from "./process-table.ts";

/** The limits of one task, enforced by the kernel. */
export type TaskCgroup = {
  /** A process with one thread joins the cgroup by writing 0 to each file. */
  readonly joinFiles: readonly string[];
  /** The current members, including children that left their session. */
  processes(): readonly number[];
  kill(): void;
  oomKills(read?: typeof readKernelFile): number;
  /** How often the process limit has rejected a new process or thread. */
  rejectedForks(read?: typeof readKernelFile): number;
  readonly metered: MeteredCgroup | null;
  /** Waits briefly for the cgroup to empty. The next host sweeps any that remain. */
  remove(): Promise<void>;
};

/** The host's own cgroup, a sibling of its tasks' cgroups. */
export const HOST_CGROUP = "host";

const CONTROLLERS: readonly string[] = ["memory", "cpu", "pids"];

const CPU_PERIOD_MICROS = 100_000;
const MEMORY_MINIMUM_BYTES = 4 * 1024 * 1024;
/** The sandbox's own processes: the one outside and the first one inside. */
const SANDBOX_PIDS = 4;

/** The CPU weight of a new cgroup in versions 2 and 1, and the largest multiple that both accept. */
const DEFAULT_WEIGHT = 100;
const DEFAULT_SHARES = 1024;
const WEIGHT_FACTOR_MAX = 100;

/** An exited process leaves its cgroup shortly after its parent is notified. */
const REMOVE_ROUNDS_MAX = 50;
const REMOVE_PAUSE_MILLIS = 20;

/**
 * The cgroups of this host's tasks: `nl/<host key>/<attempt id>` in every controller. Version 1
 * has a hierarchy per controller, version 2 one for all.
 */
export class Cgroups {
  readonly limits: readonly string[];
  readonly #parents: readonly string[];
  readonly #isUnified: boolean;
  readonly #hasAllTotals: boolean;

  private constructor(parents: readonly string[], isUnified: boolean, limits = CONTROLLERS) {
    this.#parents = parents;
    this.#isUnified = isUnified;
    this.#hasAllTotals = hasAllTotals(cgroupPaths(parents, isUnified));
    this.limits = limits;
  }

  /** Returns null if this process cannot create cgroups (not root, or a restricted container). */
  static open(
    hostKey: string,
    root = "/sys/fs/cgroup",
    cores = availableParallelism(),
  ): Cgroups | null {
    try {
      if (existsSync(join(root, "cgroup.controllers"))) {
        const controllers = unifiedControllers(root);
        const parent = openUnified(root, hostKey, controllers);
        raiseWeight(join(root, "nl", "cpu.weight"), DEFAULT_WEIGHT, cores);
        return new Cgroups([parent], true, controllers);
      }
      const controllers = [...CONTROLLERS];
      if (!controllers.every((name) => existsSync(join(root, name, "cgroup.procs")))) return null;
      if (hasSeparateAccounting(root)) controllers.push("cpuacct");
      const parents = controllers.map((name) => join(root, name, "nl", hostKey));
      for (const parent of parents) mkdirSync(parent, { recursive: true });
      raiseWeight(join(root, "cpu", "nl", "cpu.shares"), DEFAULT_SHARES, cores);
      return new Cgroups(parents, false);
    } catch {
      return null;
    }
  }

  /**
   * Throws if the kernel rejects a limit: a task never runs with fewer limits than announced. An
   * infinite limit is not set.
   */
  create(name: string, resources: Resources): TaskCgroup {
    const directories = this.#directoriesOf(name);
    for (const directory of directories) mkdirSync(directory, { recursive: true });
    for (const [controller, file, value] of this.#settings(resources)) {
      const directory = directories[controller];
      if (directory === undefined || value.startsWith(`${Number.POSITIVE_INFINITY}`)) continue;
      writeFileSync(join(directory, file), value);
    }
    if (Number.isFinite(resources.memoryBytes)) this.#limitSwap(directories[0] ?? "", resources);
    return this.#handle(directories);
  }

  /** The cgroup of a task that a previous host started, or null. */
  find(name: string): TaskCgroup | null {
    const directories = this.#directoriesOf(name);
    return directories.some((directory) => existsSync(directory))
      ? this.#handle(directories)
      : null;
  }

  async names(): Promise<readonly string[]> {
    const entries = await readdir(this.#parents[0] ?? "", { withFileTypes: true });
    const directories = entries.filter((entry) => entry.isDirectory()).map(({ name }) => name);
    return directories.filter((name) => name !== HOST_CGROUP);
  }

  /** Removes this host's cgroups. Call it only when there are no tasks. */
  removeAll(): Promise<void> {
    return removeAll(this.#parents);
  }

  #directoriesOf(name: string): readonly string[] {
    return this.#parents.map((parent) => join(parent, name));
  }

  /** Each setting is the index of the controller's directory, a file and a value. */
  #settings(resources: Resources): readonly (readonly [number, string, string])[] {
    const memory = `${Math.max(resources.memoryBytes, MEMORY_MINIMUM_BYTES)}`;
    const quota = `${Math.max(1000, Math.round((resources.cpuMillis * CPU_PERIOD_MICROS) / 1000))}`;
    const pids = `${resources.pids + SANDBOX_PIDS}`;
    if (this.#isUnified) {
      return [
        [0, "memory.max", memory],
        // Without a limit, the kernel kills a single process, as it does in a shell.
        [0, "memory.oom.group", Number.isFinite(resources.memoryBytes) ? "1" : "0"],
        ...(this.limits.includes("cpu")
          ? [[0, "cpu.max", `${quota} ${CPU_PERIOD_MICROS}`] as const]
          : []),
        [0, "pids.max", pids],
      ];
    }
    return [
      [0, "memory.limit_in_bytes", memory],
      [1, "cpu.cfs_period_us", `${CPU_PERIOD_MICROS}`],
      [1, "cpu.cfs_quota_us", quota],
      [2, "pids.max", pids],
    ];
  }

  /** Swap would let a task exceed its memory; a kernel without swap accounting has no such file. */
  #limitSwap(directory: string, { memoryBytes }: Resources): void {
    const file = this.#isUnified ? "memory.swap.max" : "memory.memsw.limit_in_bytes";
    const value = this.#isUnified ? 0 : Math.max(memoryBytes, MEMORY_MINIMUM_BYTES);
    const path = join(directory, file);
    if (existsSync(path)) writeFileSync(path, `${value}`);
  }

  #handle(directories: readonly string[]): TaskCgroup {
    const [first = "", , pids = first] = directories;
    const events = join(first, this.#isUnified ? "memory.events" : "memory.oom_control");
    // Moving a whole process takes a lock of the machine, which can take many milliseconds.
    const members = this.#isUnified ? "cgroup.procs" : "tasks";
    return {
      joinFiles: directories.map((directory) => join(directory, members)),
      processes: () => [...new Set(directories.flatMap(processesIn))],
      kill: () => {
        for (const pid of new Set(directories.flatMap(processesIn))) sendSignal(pid, "SIGKILL");
      },
      oomKills: (read = readKernelFile) => fieldOf(read(events), "oom_kill") ?? 0,
      rejectedForks: (read = readKernelFile) => fieldOf(read(`${pids}/pids.events`), "max") ?? 0,
      metered: { paths: cgroupPaths(directories, this.#isUnified), isComplete: this.#hasAllTotals },
      remove: () => removeAll(directories),
    };
  }
}

/** Before version 252, systemd delegates only `memory` and `pids` to a user. */
function unifiedControllers(root: string): readonly string[] {
  const [available = ""] = readLines(join(root, "cgroup.controllers"));
  return CONTROLLERS.filter((name) => name !== "cpu" || available.split(" ").includes(name));
}

/** Controllers must be enabled at every level, and only leaves can hold processes. */
function openUnified(root: string, hostKey: string, controllers: readonly string[]): string {
  const parent = join(root, "nl", hostKey);
  mkdirSync(parent, { recursive: true });
  for (const level of [root, join(root, "nl"), parent]) {
    writeFileSync(
      join(level, "cgroup.subtree_control"),
      controllers.map((name) => `+${name}`).join(" "),
    );
  }
  return parent;
}

/**
 * With the default weight, all jobs together would get no more CPU than any one busy service. One
 * weight for each core still leaves such a service, or the agent, most of a core. A weight that an
 * administrator has set is kept.
 */
function raiseWeight(file: string, defaultWeight: number, cores: number): void {
  if (readLines(file)[0] !== `${defaultWeight}`) return;
  // The weight only affects speed. Jobs must still get their limits.
  succeeds(() => writeFileSync(file, `${defaultWeight * Math.min(cores, WEIGHT_FACTOR_MAX)}`));
}

function processesIn(directory: string): readonly number[] {
  return readLines(join(directory, "cgroup.procs")).map(Number);
}

/** Most systems mount `cpuacct`, which counts CPU time, together with `cpu`. */
const hasSeparateAccounting = (root: string): boolean =>
  !existsSync(join(root, "cpu", "cpuacct.usage")) &&
  existsSync(join(root, "cpuacct", "cpuacct.usage"));

function cgroupPaths(directories: readonly string[], isUnified: boolean): CgroupPaths {
  const [memory = "", cpu = "", , cpuacct = cpu] = directories;
  return isUnified ? { kind: "v2", directory: memory } : { kind: "v1", memory, cpu, cpuacct };
}

function readLines(path: string): readonly string[] {
  return tryReadFile(path, "latin1")?.split("\n").filter(Boolean) ?? [];
}

async function removeAll(directories: readonly string[]): Promise<void> {
  for (let round = 0; round < REMOVE_ROUNDS_MAX; round++) {
    await Promise.all(directories.map((directory) => rmdir(directory).catch(() => undefined)));
    if (!directories.some((directory) => existsSync(directory))) return;
    await Bun.sleep(REMOVE_PAUSE_MILLIS);
  }
}
