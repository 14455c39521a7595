import { err, ok, type Result, succeeds } from "../../../lib/result.ts";
import { errnoText } from "../../libc.ts";
import { Changes } from "../../tasks/changes.ts";
import { ElementMeters } from "../../usage/element-meters.ts";
import { OpenKernelFiles } from "../../usage/kernel-files.ts";
import { signalName, signalOf } from "../exit-signal.ts";
import type { Plan } from "../launcher/plan.ts";
import type { TaskCgroup } from "../process/cgroups.ts";
import { execInTask } from "../process/exec.ts";
import { type LaunchedProcess, launchProcess } from "../process/launch-process.ts";
import { descendantsOf, pidNamespace, processName, sendSignal } from "../process/process-table.ts";
import { ProcessTree } from "../process/process-tree.ts";
import type { Sandbox, WarmPlan } from "../process/sandbox.ts";
import { parseFailure, processesBelow, sandboxProcesses } from "../process/sandbox-init.ts";
import type { OutputStream, RunningTask, TaskExit, TaskLaunch } from "../task-driver.ts";
import { OVERHEAD_BYTES_MAX } from "./backlogs.ts";
import { becomeStarter, STARTER_NAME } from "./become-starter.ts";
import { ElementBackground } from "./element-background.ts";
import { type ElementEnd, NO_LISTENER, RELEASE, StarterDecoder } from "./starter-protocol.ts";
import type { WorkHandover } from "./work-handover.ts";

export type WarmOptions = {
  /** Unique on this machine. */
  readonly name: string;
  readonly sandbox: Sandbox;
  readonly plan: WarmPlan;
  /** The first element. */
  readonly launch: TaskLaunch;
  readonly cgroup: TaskCgroup | null;
  /** Null unless each element has its own /work. */
  readonly handover: WorkHandover | null;
};

/** What the starter gets for one element. `work` is the host's path of its own /work. */
export type Request = { readonly bytes: Uint8Array; readonly work: string | null };

type Element = {
  readonly launch: TaskLaunch;
  readonly rootPid: number;
  readonly mainPid: number;
  readonly background: ElementBackground;
};

/** Bounds how long a sandbox has an outdated copy of the machine's files in /etc. */
const AGE_MILLIS_MAX = 60_000;
const ERROR_CHARACTERS_MAX = 500;
const KILL_ROUNDS_MAX = 250;
const KILL_PAUSE_MILLIS = 2;
/** Only a hung file system delays a command this long. An exec session then fails to enter. */
const COMMAND_WAIT_MILLIS_MAX = 10_000;
const COMMAND_PAUSE_MILLIS = 2;

/** A sandbox and a cgroup in which a starter runs the elements of one array or backlog in turn. */
export class WarmSandbox {
  readonly #options: WarmOptions;
  readonly #createdAt = performance.now();
  readonly #decoder = new StarterDecoder();
  readonly #requests: Uint8Array[] = [];
  readonly #requested = new Changes();
  readonly #meters: ElementMeters;
  readonly #counters = new OpenKernelFiles();
  #starter: LaunchedProcess | null = null;
  #listener = NO_LISTENER;
  /** Receives the starter's exit, if that comes before the end of the current element. */
  #onDeath: (exit: TaskExit) => void = () => undefined;
  #steps: Plan | null = null;
  #error = "";
  #isSpent = false;
  #discarded: Promise<void> | null = null;

  constructor(options: WarmOptions) {
    this.#options = options;
    this.#meters = new ElementMeters(options.cgroup?.metered ?? null);
  }

  /** Whether it can run another element, once the current one has exited. */
  get isReusable(): boolean {
    return !this.#isSpent && performance.now() - this.#createdAt < AGE_MILLIS_MAX;
  }

  /** Starts the starter. An error describes why that is not possible. */
  async open(signal: AbortSignal): Promise<Result<void, string>> {
    const { sandbox, cgroup, handover } = this.#options;
    handover?.create();
    const started = await launchProcess({
      sandbox: { ...sandbox, enter: (starter) => ok((steps) => this.#enter(steps, starter)) },
      launch: this.#starterLaunch(),
      // The last element's counters are read after the starter has exited.
      cgroup: cgroup && { ...cgroup, remove: async () => undefined },
      signal,
    });
    if (!started.ok) return err(started.error.detail);
    this.#starter = started.value;
    void started.value.exited.then((exit) => {
      this.#isSpent = true;
      this.#onDeath(exit);
    });
    return ok(undefined);
  }

  /**
   * Runs an element. After an error the element has not run, unless `signal` has aborted. The
   * task's `exited` resolves after the sandbox is either clean or discarded.
   */
  async run(
    launch: TaskLaunch,
    request: Request,
    signal: AbortSignal,
  ): Promise<Result<RunningTask, string>> {
    const starter = this.#starter;
    if (starter === null || this.#isSpent)
      return err(this.#explainError() || "the starter has exited");
    const { handover } = this.#options;
    const { work } = request;
    if (work !== null && !succeeds(() => handover?.offer(work))) {
      await this.discard();
      return err("its /work cannot be moved");
    }
    const started = Promise.withResolvers<number | null>();
    const ended = Promise.withResolvers<ElementEnd | TaskExit>();
    const onEnded = (end: ElementEnd | TaskExit): void => {
      this.#listener = NO_LISTENER;
      started.resolve(null);
      ended.resolve(end);
    };
    const rootPid = starter.pid;
    const find = this.#options.sandbox.isNamespace ? sandboxProcesses : processesBelow;
    let startedPid: number | null = null;
    const background = new ElementBackground({
      launch,
      findProcesses: () => find(rootPid, startedPid),
      release: () => this.#send(RELEASE),
    });
    this.#listener = {
      onMounted: () =>
        succeeds(() => handover?.takeBack()) ? this.#send(RELEASE) : void this.discard(),
      onStarted: (pid) => {
        startedPid = pid;
        started.resolve(pid);
      },
      onOutput: launch.onOutput,
      onBackground: (holdsOutput) => background.onBackground(holdsOutput),
      onEnded,
    };
    this.#onDeath = onEnded;
    this.#meters.reset();
    this.#send(request.bytes);
    const abort = (): void => void this.discard();
    signal.addEventListener("abort", abort, { once: true });
    const mainPid = await started.promise;
    signal.removeEventListener("abort", abort);
    if (mainPid !== null && !signal.aborted) {
      return ok(this.#element({ launch, rootPid, mainPid, background }, ended.promise));
    }
    await this.discard();
    return err(this.#explainError());
  }

  /** Kills all its processes and removes its cgroup. Idempotent. */
  discard(): Promise<void> {
    this.#isSpent = true;
    this.#discarded ??= this.#destroy();
    return this.#discarded;
  }

  #enter(steps: Plan, starter: TaskLaunch): void {
    const { plan } = this.#options;
    plan.enter(starter)(steps);
    becomeStarter(steps, starter, plan);
    this.#steps = steps;
  }

  /** Why the starter has failed, or could not set up an element. */
  #explainError(): string {
    const failure = parseFailure(this.#error);
    // The starter has no C library, so it prints the number of an error.
    const text = this.#error.trim().replace(/(?<=: )error (\d+)$/, (_, errno) => errnoText(+errno));
    return (failure && this.#steps?.explain(failure)) ?? text;
  }

  /** The starter gets nothing that the job supplied, except its mounts. */
  #starterLaunch(): TaskLaunch {
    const { name, plan, launch, handover } = this.#options;
    return {
      ...launch,
      spec: { ...launch.spec, killGraceMillis: 0 },
      env: { NL_JOB_ID: name, NL_ATTEMPT: "0", NL_FENCE: "0" },
      mounts: launch.mounts.map((one) => (one === plan.isolation?.work && handover?.mount) || one),
      stdin: this.#input(),
      onOutput: (stream, bytes) => this.#onOutput(stream, bytes),
    };
  }

  #send(request: Uint8Array): void {
    this.#requests.push(request);
    this.#requested.notify();
  }

  async *#input(): AsyncGenerator<Uint8Array> {
    for (;;) {
      const request = this.#requests.shift();
      if (request === undefined) await this.#requested.next();
      else yield request;
    }
  }

  #onOutput(stream: OutputStream, bytes: Uint8Array): void | Promise<void> {
    if (stream === "stdout") return this.#decoder.decode(bytes, this.#listener);
    this.#error = `${this.#error}${Buffer.from(bytes)}`.slice(0, ERROR_CHARACTERS_MAX);
  }

  #element(
    { launch, rootPid, mainPid, background }: Element,
    ended: Promise<ElementEnd | TaskExit>,
  ): RunningTask {
    const { sandbox, cgroup } = this.#options;
    // As in a namespace, the element's processes are exactly those below its starter.
    const tree = new ProcessTree({ rootPid, mainPid, isNamespace: true, marks: [], cgroup });
    const meter = this.#meters.start(launch.spec, () => tree.mainPid());
    let hasEnded = false;
    const exited = ended.then(async (end): Promise<TaskExit> => {
      hasEnded = true;
      const isOwn = "waitStatus" in end;
      const use = meter.finish(isOwn ? end : null);
      const oomKilled = (cgroup?.oomKills(this.#counters.read) ?? 0) > 0;
      const isClean = isOwn && end.isReusable && !oomKilled && this.#hasFreeMemory();
      const hasHitPids = (cgroup?.rejectedForks(this.#counters.read) ?? 0) > 0;
      if (!isClean || hasHitPids || !this.isReusable) await this.discard();
      const exit = isOwn ? this.#exitOf(end) : exitWithStarter(end);
      const filled = isOwn && { hasFilledTmp: end.hasFilledTmp, hasFilledShm: end.hasFilledShm };
      const { killedProcesses } = background;
      return { ...exit, ...use, oomKilled, hasHitPids, ...filled, killedProcesses };
    });
    // An element that was stopped or entered may have left anything behind.
    const spend = (): boolean => {
      this.#isSpent ||= !hasEnded;
      return !hasEnded;
    };
    return {
      pid: rootPid,
      exited,
      usage: meter.live,
      terminate: async () => {
        const wasRunning = spend() && tree.terminate();
        if (wasRunning) background.onTerminated();
        else if (!hasEnded) background.shorten();
        return wasRunning;
      },
      kill: async () => {
        if (!spend()) return false;
        background.cancel();
        return tree.killBelowRoot();
      },
      signal: async (signal) => !hasEnded && tree.signal(signal),
      open: async (program) => {
        if (spend() && sandbox.isNamespace) await awaitCommand(tree.mainPid());
        const target = { sandbox, launch, cgroup, mainPid: spend() ? tree.mainPid() : null };
        const opened = await execInTask(target, program);
        // Without a namespace or a cgroup, nothing else ends it with the element.
        if (opened.ok) void exited.then(opened.value.kill);
        return opened;
      },
    };
  }

  #hasFreeMemory(): boolean {
    const meters = this.#meters;
    return this.#options.launch.backlog
      ? meters.usedBytes() <= OVERHEAD_BYTES_MAX
      : meters.isClean();
  }

  /** The same as without a starter: a sandbox reports a signal only as an exit code. */
  #exitOf({ waitStatus }: ElementEnd): Pick<TaskExit, "exitCode" | "signal" | "lostDetail"> {
    const number = waitStatus & 0x7f;
    const exitCode = number === 0 ? (waitStatus >> 8) & 0xff : 128 + number;
    const isNamed = number !== 0 && !this.#options.sandbox.isNamespace;
    return { exitCode, signal: isNamed ? signalName(number) : signalOf(exitCode), lostDetail: "" };
  }

  async #destroy(): Promise<void> {
    const { sandbox, cgroup, handover } = this.#options;
    const starter = this.#starter;
    if (starter !== null) {
      if (!sandbox.isNamespace) await killDescendants(starter);
      // A cgroup lists its processes, which saves a scan of all processes of the machine.
      if (cgroup === null) await starter.kill();
      else cgroup.kill();
      await starter.exited;
    }
    this.#meters.close();
    this.#counters.close();
    // An element that has not started may still run in a sandbox of its own.
    succeeds(() => handover?.takeBack());
    await Promise.all([cgroup?.remove(), handover?.remove()]);
  }
}

/** An element dies with its starter. Only a signal to the starter can be the job's doing. */
function exitWithStarter(exit: TaskExit): TaskExit {
  return exit.signal === "" ? { ...exit, lostDetail: "the process that started it failed" } : exit;
}

/**
 * Until an element executes its command, it shares the memory of its starter, which is not
 * dumpable. An ordinary user cannot open its namespaces meanwhile.
 */
async function awaitCommand(pid: number | null): Promise<void> {
  if (pid === null) return;
  const isHidden = (): boolean => pidNamespace(pid) === null && processName(pid) === STARTER_NAME;
  const deadline = performance.now() + COMMAND_WAIT_MILLIS_MAX;
  while (isHidden() && performance.now() < deadline) await Bun.sleep(COMMAND_PAUSE_MILLIS);
}

/** Orphans become children of the starter, so they can be found only while it is alive. */
async function killDescendants(starter: LaunchedProcess): Promise<void> {
  for (let round = 0; round < KILL_ROUNDS_MAX && starter.mainPid() !== null; round++) {
    const killed = descendantsOf(starter.pid).filter(({ pid }) => sendSignal(pid, "SIGKILL"));
    if (killed.length === 0) return;
    await Bun.sleep(KILL_PAUSE_MILLIS);
  }
}
