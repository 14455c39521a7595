import type Dockerode from "dockerode";
import { err, succeeds } from "../../../../lib/result.ts";
import { SHELL } from "../../../../model/jobs/script-file.ts";
import { NOT_MEASURED } from "../../../../model/usage/measured-use.ts";
import { recordUnchangedEntries, recordUnpackedTime } from "../../../artifacts/unpacked-time.ts";
import type { Ids } from "../../../files/job-directory.ts";
import { watchScratch } from "../../../hints/watch-scratch.ts";
import { containerProcesses } from "../../../usage/container-meter.ts";
import { ElementMeters } from "../../../usage/element-meters.ts";
import { treeOf } from "../../../usage/tree-usage.ts";
import { signalNumber, signalOf } from "../../exit-signal.ts";
import type { RunningTask, StartGate, TaskExit, TaskLaunch } from "../../task-driver.ts";
import { type ElementEnd, encodeSignal } from "../../warm/starter-protocol.ts";
import { type ContainerPlan, workdirOf } from "../container.ts";
import { openInContainer } from "../exec.ts";
import { BackgroundReports } from "../init/background-reports.ts";
import type { Starter } from "./container-starter.ts";
import { ownWork, starterRequest } from "./reusable.ts";
import { isSmall, type SharedWork } from "./shared-work.ts";

export type WarmParts = {
  readonly name: string;
  readonly container: Dockerode.Container;
  readonly starter: Starter;
  /** That of the element for which the container was created. */
  readonly plan: ContainerPlan;
  readonly user: Ids;
  readonly work: SharedWork | null;
  readonly onRemoved: () => void;
};

/** Bounds how long a container has the previous image of a tag. */
const AGE_MILLIS_MAX = 60_000;

/** A container in which a starter runs the elements of one array, one at a time. */
export class WarmContainer {
  readonly user: Ids;
  readonly #parts: WarmParts;
  readonly #createdAt = performance.now();
  readonly #meters: ElementMeters;
  #isSpent = false;
  #discarded: Promise<void> | null = null;

  constructor(parts: WarmParts) {
    const { cgroup } = parts.starter;
    this.user = parts.user;
    this.#parts = parts;
    this.#meters = new ElementMeters(cgroup && { paths: cgroup, isComplete: true });
  }

  /** Whether it can run another element, once the current one has exited. */
  get isReusable(): boolean {
    const isYoung = performance.now() - this.#createdAt < AGE_MILLIS_MAX;
    return isYoung && !this.#isSpent && this.#parts.starter.isAlive;
  }

  /**
   * Null if the element has not run, or the gate has aborted and it has been killed. The task's
   * `exited` resolves when no process of the element exists, and its files are in its directory.
   */
  async run(launch: TaskLaunch, gate: StartGate): Promise<RunningTask | null> {
    const { starter, plan, work } = this.#parts;
    const { signal } = gate;
    const request = starterRequest({ ...plan, launch });
    const own = ownWork(launch)?.source ?? "";
    const wasSpent = this.#isSpent;
    // It stays so if the directory is left half moved.
    this.#isSpent = true;
    if (request === null) return null;
    const isLent = work?.lend(own) !== false;
    // A move that was undone has also changed the ctime of files.
    await recordUnpackedTime(launch.spec, launch.directory);
    const isAlive = this.#discarded === null && starter.isAlive;
    if (!isLent || !isAlive || signal.aborted || !gate.mayStart()) return null;
    this.#isSpent = wasSpent;
    this.#meters.reset();
    const reports = new BackgroundReports(this.#parts.name);
    const output = reports.strip(launch.onOutput);
    const { started, ended } = starter.run(request, output.onOutput);
    const abort = (): void => void this.discard();
    signal.addEventListener("abort", abort, { once: true });
    const mayHaveRun = await started;
    signal.removeEventListener("abort", abort);
    if (mayHaveRun && !signal.aborted)
      return reports.follow(this.#element(launch, ended.finally(output.end)));
    await this.discard();
    return null;
  }

  /** Resolves when the daemon has confirmed that none of its processes exists. Idempotent. */
  discard(): Promise<void> {
    this.#isSpent = true;
    this.#discarded ??= this.#destroy();
    return this.#discarded;
  }

  #element(launch: TaskLaunch, ended: Promise<ElementEnd | TaskExit>): RunningTask {
    const { container, starter, plan } = this.#parts;
    const meter = this.#meters.start(launch.spec, () => treeOf(starter.pid)[1] ?? null);
    const scratch = watchScratch(launch, () => starter.pid);
    let hasEnded = false;
    let wasEntered = false;
    const exited = ended.then(async (end): Promise<TaskExit> => {
      hasEnded = true;
      const isOwn = "waitStatus" in end;
      const use = meter.finish(isOwn ? end : null);
      const hits = starter.limitHits();
      const filled = scratch(!isOwn);
      const isClean = isOwn && end.isReusable && !hits.oomKilled && !hits.hasHitPids;
      this.#isSpent ||= !isClean || !this.#meters.isClean();
      // The starter cannot wait for an exec session, which is not its child.
      if (!isOwn || wasEntered) await this.discard();
      else if (this.isReusable) this.#takeWorkBack(launch);
      const exit = isOwn ? exitOf(end) : { ...end, ...filled };
      return { ...exit, ...use, ...hits, oomKilled: hits.oomKilled || exit.oomKilled };
    });
    // A spent container gets no other element, which a late signal could hit.
    const spend = (): boolean => {
      this.#isSpent ||= !hasEnded;
      return !hasEnded;
    };
    const send = (name: string, toAll: boolean): boolean => {
      if (spend()) starter.send(encodeSignal(signalNumber(`SIG${name}`), toAll));
      return !hasEnded;
    };
    return {
      pid: 0,
      // The starter's counters include the earlier elements.
      processes: () => {
        const all = new Set([...containerProcesses(container.id), ...treeOf(starter.pid)]);
        return [...all].filter((pid) => pid !== starter.pid);
      },
      exited,
      imageDigest: plan.image.id,
      usage: meter.live,
      // A shell passes no signal on (ADR-0090).
      terminate: async () => {
        const isShell = SHELL.test(launch.spec.command[0] ?? "");
        return send("TERM", isShell) && send("CONT", true);
      },
      kill: async () => {
        if (!spend()) return false;
        meter.live();
        void this.discard();
        return true;
      },
      signal: async (name) => send(name, name === "STOP" || name === "CONT"),
      open: async (program) => {
        if (!spend()) return err("its process is not running");
        wasEntered = true;
        const env = Object.entries(launch.env).map(([name, value]) => `${name}=${value}`);
        return openInContainer(container, program, { Env: env, WorkingDir: workdirOf(plan) });
      },
    };
  }

  #takeWorkBack(launch: TaskLaunch): void {
    const { work } = this.#parts;
    this.#isSpent = true;
    const own = ownWork(launch)?.source ?? "";
    succeeds(() => {
      if (work !== null && isSmall(own)) recordUnchangedEntries(launch.spec, launch.directory, own);
      this.#isSpent = work?.takeBack(own) === false;
    });
  }

  async #destroy(): Promise<void> {
    const { starter, work, onRemoved } = this.#parts;
    await starter.remove();
    this.#meters.close();
    await work?.remove();
    onRemoved();
  }
}

/** Like Docker's init, the starter reports a signal only as an exit code. */
function exitOf({ waitStatus, hasFilledTmp, hasFilledShm }: ElementEnd): TaskExit {
  const number = waitStatus & 0x7f;
  const exitCode = number === 0 ? (waitStatus >> 8) & 0xff : 128 + number;
  const ending = { exitCode, signal: signalOf(exitCode), oomKilled: false, lostDetail: "" };
  return { ...NOT_MEASURED, ...ending, hasFilledTmp, hasFilledShm };
}
