import type { TaskSignal } from "../../../model/jobs/task-signals.ts";
import type { TaskCgroup } from "./cgroups.ts";
import {
  descendantsOf,
  innermostPid,
  markedProcesses,
  maySignal,
  pidNamespace,
  readProcess,
  readProcesses,
  sendSignal,
} from "./process-table.ts";

/** Limit on kill rounds. A process that forks faster than it dies needs several. */
const KILL_ROUNDS_MAX = 250;
const KILL_PAUSE_MILLIS = 2;

type TreeOptions = {
  readonly rootPid: number;
  /** The pid of the command's main process inside the sandbox. */
  readonly mainPid: number;
  /** Whether the task has a pid namespace, whose processes all die with it. */
  readonly isNamespace: boolean;
  /** Environment entries that together identify this task's processes. */
  readonly marks: readonly string[];
  readonly cgroup: TaskCgroup | null;
};

/** All processes of one task, from the one that nl started to those that daemonized. */
export class ProcessTree {
  readonly #options: TreeOptions;

  constructor(options: TreeOptions) {
    this.#options = options;
  }

  /** Sends TERM to every process of the task. Returns false if the main process had exited. */
  terminate(): boolean {
    const living = this.#living();
    if (this.#main(living) === null) return false;
    const daemons = this.#options.isNamespace ? [] : this.orphans();
    for (const pid of new Set([...living, ...daemons])) {
      sendSignal(pid, "SIGTERM");
      // A stopped process handles no signals until it is continued.
      sendSignal(pid, "SIGCONT");
    }
    return true;
  }

  /** Signals the main process; STOP and CONT go to the whole task. Returns false as above. */
  signal(signal: TaskSignal): boolean {
    const living = this.#living();
    const main = this.#main(living);
    if (main === null) return false;
    const targets = signal === "STOP" || signal === "CONT" ? living : [main];
    for (const pid of targets) sendSignal(pid, `SIG${signal}`);
    return true;
  }

  /** Sends KILL to every process. Returns false if the main process had already exited. */
  kill(): boolean {
    const living = this.#living();
    const had = this.#main(living) !== null;
    const { rootPid, cgroup, isNamespace } = this.#options;
    // Killing the first process of a namespace kills all the others. It also dies with its parent,
    // but under bubblewrap only from shortly after the command has started.
    const all = isNamespace ? descendantsOf(rootPid).map(({ pid }) => pid) : living;
    for (const pid of [rootPid, ...all]) sendSignal(pid, "SIGKILL");
    cgroup?.kill();
    return had;
  }

  /** Like `kill`, but spares a starter, which still has to deliver the last output. */
  killBelowRoot(): boolean {
    const living = this.#living();
    const had = this.#main(living) !== null;
    for (const pid of living) sendSignal(pid, "SIGKILL");
    // Without a sandbox, the task can stop its starter.
    sendSignal(this.#options.rootPid, "SIGCONT");
    return had;
  }

  /** Called after the main process has exited, so that no process of the task outlives it. */
  async killRest(): Promise<void> {
    for (let round = 0; round < KILL_ROUNDS_MAX; round++) {
      const left = this.#left().filter(maySignal);
      if (left.length === 0) return;
      for (const pid of left) sendSignal(pid, "SIGKILL");
      await Bun.sleep(KILL_PAUSE_MILLIS);
    }
  }

  /** Like `killRest`, but spares the `orphans`. */
  killExecSessions(): void {
    const left = new Set(this.#left());
    if (left.size === 0) return;
    for (const { pid } of descendantsOf(process.pid)) if (left.has(pid)) sendSignal(pid, "SIGKILL");
  }

  /** The processes of a task without a namespace that have outlived their parents, and their children. */
  orphans(): readonly number[] {
    const left = new Set(this.#left().filter((pid) => readProcess(pid)?.isZombie === false));
    // Exec sessions share the task's cgroup and marks, but are below this host.
    if (left.size > 0) for (const { pid } of descendantsOf(process.pid)) left.delete(pid);
    return [...left];
  }

  /** Whether any process of the task is left. */
  hasRest(): boolean {
    return this.#left().length > 0;
  }

  /** The host pid of the command's main process, or null if it has exited. */
  mainPid(): number | null {
    return this.#main(this.#living());
  }

  #living(): readonly number[] {
    const { rootPid, mainPid, isNamespace } = this.#options;
    const below = descendantsOf(rootPid);
    // Most processes are in both the tree and the group. A second TERM may force a program to quit.
    if (!isNamespace) {
      return [...new Set([rootPid, ...below.map(({ pid }) => pid), ...this.#group()])];
    }
    // The tree includes the sandbox's processes: those outside the namespace and its first one.
    const pids = below.map(({ pid }) => pid);
    const main = pids.find((pid) => innermostPid(pid) === mainPid);
    if (main === undefined) return [];
    const namespace = pidNamespace(main);
    // A starter's child hides its namespace until it runs the command, so two reads can differ.
    const isInside = (pid: number): boolean => pid === main || pidNamespace(pid) === namespace;
    return pids.filter((pid) => isInside(pid) && innermostPid(pid) !== 1);
  }

  /** The host pid of the command's main process, or null if it has exited. */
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
    return isNamespace ? [] : [...this.#group(), ...markedProcesses(marks)];
  }
}
