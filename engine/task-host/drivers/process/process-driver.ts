import { join } from "node:path";
import { err, ok, type Result } from "../../../lib/result.ts";
import type { AttemptId } from "../../../model/ids.ts";
import { enforcedLimit } from "../../../model/jobs/here.ts";
import type { Capability } from "../../../model/node/driver-capabilities.ts";
import { withGpuAccess } from "../../gpus/gpu-devices.ts";
import { rejectIds } from "../allowed-ids.ts";
import { stoppingClientWork } from "../docker/clients/stop-client-work.ts";
import type {
  DriverProbe,
  ExecLaunch,
  RunningTask,
  StartFailure,
  StartGate,
  TaskDriver,
  TaskLaunch,
} from "../task-driver.ts";
import { unlessAborted } from "../unless-aborted.ts";
import type { ReuseSettings } from "../warm/backlogs.ts";
import { isOwnWarmName, isWarmName, WarmSandboxes } from "../warm/warm-sandboxes.ts";
import { withAccountGroups } from "./account-groups.ts";
import type { Cgroups, TaskCgroup } from "./cgroups.ts";
import { execInTask, runAsAccount } from "./exec.ts";
import { withHiddenPaths } from "./hidden-paths.ts";
import { launchProcess } from "./launch-process.ts";
import { bridgeError } from "./pasta.ts";
import { probeSandbox } from "./probe-sandbox.ts";
import { markedProcesses, sendSignal } from "./process-table.ts";
import { isRoot, possibleMarks, type Sandbox } from "./sandbox.ts";

/** Runs tasks as host processes in one kind of sandbox, limited by cgroups if available. */
export class ProcessDriver implements TaskDriver {
  readonly name: Sandbox["name"];
  readonly outlivesHost = false;
  readonly #sandbox: Sandbox;
  readonly #cgroups: Cgroups | null;
  readonly #hostDirectory: string;
  readonly #warm: WarmSandboxes;
  /** These have no cgroup of their own to remove. */
  readonly #warmAttempts = new Set<AttemptId>();

  constructor(options: {
    readonly sandbox: Sandbox;
    readonly cgroups: Cgroups | null;
    readonly hostDirectory: string;
    readonly settings?: ReuseSettings;
  }) {
    this.name = options.sandbox.name;
    this.#sandbox = options.sandbox;
    this.#cgroups = options.cgroups;
    this.#hostDirectory = options.hostDirectory;
    this.#warm = new WarmSandboxes({
      sandbox: options.sandbox,
      settings: options.settings ?? {},
      directory: join(options.hostDirectory, "warm"),
      limit: (name, launch) => this.#limit(name, launch),
    });
  }

  async probe(): Promise<DriverProbe> {
    const outcome = await probeSandbox(this.#sandbox, this.#hostDirectory);
    const usable = outcome.kind === "passed";
    const limits = this.limits();
    const detail = usable ? this.#describe(limits) : outcome.detail;
    const status = { name: this.name, usable, detail, limits };
    return { status, runsUnnamed: usable, hasTimedOut: outcome.kind === "interrupted" };
  }

  limits(): readonly string[] {
    return this.#cgroups?.limits ?? this.#sandbox.ownLimits;
  }

  lacks(): readonly Capability[] {
    if (!this.#sandbox.isNamespace) return [];
    // An ordinary user gets bubblewrap only where the launcher may not create a bridge's namespace.
    const hasBridge = bridgeError() === null && (isRoot() || this.name !== "bubblewrap");
    return [...(hasBridge ? [] : (["bridge"] as const)), ...(isRoot() ? (["root"] as const) : [])];
  }

  async start(requested: TaskLaunch, gate: StartGate): Promise<Result<RunningTask, StartFailure>> {
    const completed = await this.#complete(requested, gate.signal);
    if (gate.signal.aborted) return err({ kind: "aborted", detail: "" });
    if (!completed.ok) return err({ kind: "not-started", detail: completed.error });
    const launch = completed.value;
    // Unless nl is root, the task's IDs exist only inside its sandbox.
    const ids = { uids: [launch.uid], gids: [launch.gid] };
    const foreign = await rejectIds(ids, isRoot() ? launch.allowedIds : undefined);
    if (foreign !== null) return err(foreign);
    const warm = await this.#warm.start(launch, gate);
    if (warm?.ok) {
      this.#warmAttempts.add(launch.attemptId);
      return ok(this.#watch(warm.value, launch));
    }
    if (warm !== null) return warm;
    const cgroup = this.#limit(launch.attemptId, launch);
    if (!cgroup.ok) return cgroup;
    if (gate.signal.aborted || !gate.mayStart()) {
      await cgroup.value?.remove();
      return err({ kind: "aborted", detail: "" });
    }
    const { signal } = gate;
    const parts = { sandbox: this.#sandbox, launch, cgroup: cgroup.value, signal };
    const started = await launchProcess(parts);
    if (!started.ok) {
      await this.#sandbox.remove?.(launch.attemptId);
      return started;
    }
    const task = started.value;
    const open = (program: ExecLaunch) =>
      execInTask({ ...parts, mainPid: task.mainPid() }, program);
    return ok(this.#watch({ ...task, open }, launch));
  }

  /** Adds what only the node knows. An error is one sentence. */
  async #complete(launch: TaskLaunch, signal: AbortSignal): Promise<Result<TaskLaunch, string>> {
    const { isNamespace } = this.#sandbox;
    const withGpus = await withGpuAccess(launch, { hasOwnDevices: isNamespace });
    if (!withGpus.ok) return withGpus;
    if (this.name === "plain") return withAccountGroups(withGpus.value);
    const searching = withHiddenPaths(withGpus.value);
    return unlessAborted(signal, searching).catch((error: unknown) => err(String(error)));
  }

  #watch(started: RunningTask, launch: TaskLaunch): RunningTask {
    const task = this.name === "plain" ? stoppingClientWork(started, launch) : started;
    this.#warm.backlogs.observe(launch, task);
    return {
      ...task,
      exited: task.exited.finally(() => this.#sandbox.onExit?.(launch)),
      account: launch.account && {
        name: launch.account.name,
        run: (program) => runAsAccount({ sandbox: this.#sandbox, launch }, program),
      },
    };
  }

  /** Sandboxed tasks die with their host. This kills what a plain task left behind. */
  async adopt(launch: TaskLaunch): Promise<null> {
    if (launch.array) await this.#sweep((name) => !isWarmName(name));
    const cgroup = this.#cgroups?.find(launch.attemptId) ?? null;
    for (let round = 0; round < 100; round++) {
      const marked = markedProcesses(...possibleMarks(launch.env));
      const left = new Set([...(cgroup?.processes() ?? []), ...marked]);
      if (left.size === 0) break;
      for (const pid of left) sendSignal(pid, "SIGKILL");
      await Bun.sleep(20);
    }
    await cgroup?.remove();
    return null;
  }

  async remove(attemptId: AttemptId): Promise<void> {
    if (!this.#warmAttempts.delete(attemptId)) await this.#cgroups?.find(attemptId)?.remove();
    await this.#sandbox.remove?.(attemptId);
  }

  async sweep(isKnown: (attemptId: AttemptId) => boolean): Promise<void> {
    await this.#sweep((name) => isKnown(name as AttemptId));
    await this.#warm.sweep();
    await this.#sandbox.sweep?.();
  }

  close(): Promise<void> {
    return this.#warm.close();
  }

  async #sweep(isKept: (name: string) => boolean): Promise<void> {
    for (const name of (await this.#cgroups?.names()) ?? []) {
      if (isKept(name) || isOwnWarmName(name)) continue;
      const cgroup = this.#cgroups?.find(name) ?? null;
      cgroup?.kill();
      await cgroup?.remove();
    }
  }

  #limit(name: string, { spec }: TaskLaunch): Result<TaskCgroup | null, StartFailure> {
    const { resources, tmpBytes, shmBytes } = spec;
    const limits = {
      cpuMillis: enforcedLimit(spec, "cpuMillis", resources.cpuMillis),
      // Files in /tmp and /dev/shm also count as memory.
      memoryBytes: enforcedLimit(spec, "memoryBytes", resources.memoryBytes) + tmpBytes + shmBytes,
      pids: enforcedLimit(spec, "pids", resources.pids),
    };
    try {
      return ok(this.#cgroups?.create(name, limits) ?? null);
    } catch (error) {
      const detail = `the kernel rejected the limits of this job: ${String(error)}`;
      return err({ kind: "not-started", detail });
    }
  }

  #describe(limits: readonly string[]): string {
    const missing = ["memory", "cpu", "pids"].filter((limit) => !limits.includes(limit));
    const unlimited = missing.length > 0 ? `limits not enforced: ${missing.join(", ")}` : "";
    return [this.#sandbox.caveat, unlimited].filter(Boolean).join("; ");
  }
}
