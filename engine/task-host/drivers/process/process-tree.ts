import type { TaskSignal } from "../../../model/task-signals.ts";
import type { TaskCgroup } from "./cgroups.ts";
import {
  descendantsOf,
  innermostPid,
  pidNamespace,
  processesWithEnvironment,
  readProcess,
  readProcesses,
  sendSignal,
} from "./process-table.ts";

/** Rounds of killing what is left; a process that forks faster than it dies needs several. */
const KILL_ROUNDS_MAX = 250;
const KILL_PAUSE_MILLIS = 2;

type TreeOptions = {
  readonly rootPid: number;
  /** The command's own process, as it sees itself. */
  readonly mainPid: number;
  /** The task has a pid namespace: when that ends, so does everything in it. */
  readonly isNamespace: boolean;
  /** Entries of the environment that together only this task's processes were started with. */
  readonly marks: readonly string[];
  readonly cgroup: TaskCgroup | null;
};

/** All processes of one task, from the one that nl started down to those that ran away. */
export class ProcessTree {
  readonly #options: TreeOptions;

  constructor(options: TreeOptions) {
    this.#options = options;
  }

  /** TERM to every process of the task. False: its main process had already ended. */
  terminate(): boolean {
    const living = this.#living();
    if (this.#main(living) === null) return false;
    for (const pid of living) {
      sendSignal(pid, "SIGTERM");
      // What was told to STOP hears nothing else before.
      sendSignal(pid, "SIGCONT");
    }
    return true;
  }

  /** To the main process, as from a shell; a task pauses and goes on as a whole. False as above. */
  signal(signal: TaskSignal): boolean {
    const living = this.#living();
    const main = this.#main(living);
    if (main === null) return false;
    const told = signal === "STOP" || signal === "CONT" ? living : [main];
    for (const pid of told) sendSignal(pid, `SIG${signal}`);
    return true;
  }

  /** KILL to every process. False: the main process had already ended. */
  kill(): boolean {
    const living = this.#living();
    const had = this.#main(living) !== null;
    const { rootPid, cgroup, isNamespace } = this.#options;
    // The first process of a namespace takes all others with it. It dies with its parent, too, but only
    // from a moment after the command's start on.
    const all = isNamespace ? descendantsOf(rootPid).map(({ pid }) => pid) : living;
    for (const pid of [rootPid, ...all]) sendSignal(pid, "SIGKILL");
    cgroup?.kill();
    return had;
  }

  /** After the main process has ended: nothing of the task outlives it. */
  async killRest(): Promise<void> {
    for (let round = 0; round < KILL_ROUNDS_MAX; round++) {
      const left = this.#left();
      if (left.length === 0) return;
      for (const pid of left) sendSignal(pid, "SIGKILL");
      await Bun.sleep(KILL_PAUSE_MILLIS);
    }
  }

  /** The command's own process, as this machine knows it; null: it has ended. */
  mainPid(): number | null {
    return this.#main(this.#living());
  }

  #living(): readonly number[] {
    const { rootPid, mainPid, isNamespace } = this.#options;
    const below = descendantsOf(rootPid);
    // Most are in the tree and in the group: a program may take a second TERM for impatience.
    if (!isNamespace) {
      return [...new Set([rootPid, ...below.map(({ pid }) => pid), ...this.#group()])];
    }
    // Beside the task's are the sandbox's own: outside of its namespace, and the first one in it.
    const pids = below.map(({ pid }) => pid);
    const main = pids.find((pid) => innermostPid(pid) === mainPid);
    if (main === undefined) return [];
    const namespace = pidNamespace(main);
    return pids.filter((pid) => pidNamespace(pid) === namespace && innermostPid(pid) !== 1);
  }

  /** As this machine knows it; null: it has ended. */
  #main(living: readonly number[]): number | null {
    const { mainPid, isNamespace, rootPid } = this.#options;
    if (!isNamespace) return readProcess(rootPid)?.isZombie === false ? rootPid : null;
    return living.find((pid) => innermostPid(pid) === mainPid) ?? null;
  }

  #group(): readonly number[] {
    return readProcesses()
      .filter(({ groupId, isZombie }) => groupId === this.#options.rootPid && !isZombie)
      .map(({ pid }) => pid);
  }

  #left(): readonly number[] {
    const { cgroup, isNamespace, marks } = this.#options;
    if (cgroup !== null) return cgroup.processes();
    return isNamespace ? [] : [...this.#group(), ...processesWithEnvironment(marks)];
  }
}
