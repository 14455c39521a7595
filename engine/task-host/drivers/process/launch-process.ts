import { closeSync, existsSync, fstatSync, openSync, readFileSync } from "node:fs";
import { InvariantError } from "../../../lib/assert.ts";
import { err, ok, type Result } from "../../../lib/result.ts";
import type { MeasuredUse } from "../../../model/usage/measured-use.ts";
import { afterAwakeMillis } from "../../after-millis.ts";
import { watchScratch } from "../../hints/watch-scratch.ts";
import { createPipe, createSocketPair, widenPipe } from "../../libc.ts";
import { Changes } from "../../tasks/changes.ts";
import { meterProcess } from "../../usage/process-meter.ts";
import { EarlyOutput } from "../early-output.ts";
import { signalNumber, signalOf } from "../exit-signal.ts";
import { encodePlan } from "../launcher/encode-plan.ts";
import { LAUNCHER_NAME, LAUNCHER_PATH, withLauncherFiles } from "../launcher/launcher-files.ts";
import { Plan } from "../launcher/plan.ts";
import { storedInput } from "../standard-input.ts";
import type {
  RunningTask,
  StartFailure,
  TaskExit,
  TaskLaunch,
  TerminalSize,
} from "../task-driver.ts";
import { BackgroundWait } from "./background-wait.ts";
import type { TaskCgroup } from "./cgroups.ts";
import { endProcesses, type OutputPipes } from "./end-processes.ts";
import { feedPipe, fillPipe } from "./feed-pipe.ts";
import { entryEnvironment } from "./main-program.ts";
import { setLimits } from "./process-limits.ts";
import { initBelow } from "./process-table.ts";
import { ProcessTree } from "./process-tree.ts";
import { type PipeReader, readPipe } from "./read-pipe.ts";
import { giveToTask, marksOf, type Sandbox } from "./sandbox.ts";
import { readStatus, type SandboxStatus } from "./sandbox-init.ts";

/** Maximum length of the error output kept from a sandbox that failed to start. */
const ERROR_BYTES_MAX = 2000;

/**
 * Timeouts for the last output of an exited task. Only a pipe that is held open elsewhere stays
 * idle this long. On a very busy machine the last megabyte takes longer, chunk by chunk.
 */
const PIPE_DRAIN_LIMITS = { silentSeconds: 5, seconds: 120 };
/** A background process may hold a terminal open for days, and its output is not needed. */
const TERMINAL_DRAIN_LIMITS = { silentSeconds: 1, seconds: 3 };

/**
 * How long an aborted start waits for the sandbox setup to finish. Setup keeps creating processes,
 * and one created during the kill would survive. Only a hung setup takes this long.
 */
const ENTRY_MILLIS = 1000;

const ABORTED = err<StartFailure>({ kind: "aborted", detail: "" });

type Start = {
  readonly sandbox: Sandbox;
  readonly launch: TaskLaunch;
  readonly cgroup: TaskCgroup | null;
  /** Aborts a sandbox that is still being set up, leaving nothing behind. */
  readonly signal: AbortSignal;
  /** Use a terminal instead of pipes. */
  readonly terminal?: TerminalSize | null;
};

type EncodedPlan = Pick<Plan, "files" | "launcherCopy"> & { readonly bytes: Uint8Array };

/** A running task, with the details that its driver needs. */
export type LaunchedProcess = Omit<RunningTask, "open"> & {
  /** The host pid of the command's main process, or null if it has exited. */
  readonly mainPid: () => number | null;
  readonly resize: (size: TerminalSize) => void;
};

/**
 * Starts a sandbox and the task's command in it. Resolves when the command is about to run.
 * Anything written before that is an error message from the sandbox, not task output.
 */
export async function launchProcess(start: Start): Promise<Result<LaunchedProcess, StartFailure>> {
  const plan = new Plan();
  const encoded = writePlan(plan, start);
  const { terminal } = start;
  const startedAtMillis = performance.now();
  let spawned: Result<Spawned, StartFailure>;
  try {
    if (!encoded.ok) spawned = encoded;
    else if (terminal) spawned = spawnOn(terminal, encoded.value, start);
    else spawned = spawn(encoded.value, start);
  } finally {
    plan.release();
  }
  if (!spawned.ok) {
    await start.cgroup?.remove();
    return spawned;
  }
  const mainPid = await entered(start, spawned.value);
  if (mainPid !== null) {
    return unlessAborted(start, runningTask(start, spawned.value, { mainPid, startedAtMillis }));
  }
  await spawned.value.child.exited;
  await spawned.value.outputEnded();
  await start.cgroup?.remove();
  if (start.signal.aborted) return ABORTED;
  const failure = spawned.value.status.failure();
  const reasons = [
    failure && plan.explain(failure),
    spawned.value.earlyText() || lastOf(plan.logFile),
  ];
  const { exitCode, signalCode } = spawned.value.child;
  const end =
    exitCode === null ? `it was killed by ${signalCode}` : `it exited with code ${exitCode}`;
  return notStarted(start, reasons.filter(Boolean).join(": ") || end);
}

function writePlan(plan: Plan, start: Start): Result<EncodedPlan, StartFailure> {
  const { sandbox, launch, cgroup } = start;
  const entry = sandbox.enter({ ...launch, cgroup: cgroup?.metered?.paths });
  if (!entry.ok) return err({ kind: "not-started", detail: entry.error });
  try {
    setLimits(plan, {
      launch,
      joinFiles: cgroup?.joinFiles ?? [],
      isNamespace: sandbox.isNamespace,
    });
    entry.value(plan);
    return ok({ bytes: encodePlan(plan), files: plan.files, launcherCopy: plan.launcherCopy });
  } catch (error) {
    if (error instanceof InvariantError || !(error instanceof Error)) throw error;
    return notStarted(start, error.message);
  }
}

function notStarted({ sandbox, launch }: Start, reason: string): Result<never, StartFailure> {
  const subject =
    launch.account === undefined ? `cannot enter the ${sandbox.name} sandbox` : "here";
  return err({ kind: "not-started", detail: `${subject}: ${reason}` });
}

/** The command may have started just as the start was aborted. */
async function unlessAborted(
  { signal }: Start,
  running: LaunchedProcess,
): Promise<Result<LaunchedProcess, StartFailure>> {
  if (!signal.aborted) return ok(running);
  await running.kill();
  await running.exited;
  return ABORTED;
}

/** A mount or a limit may hang, and nothing else would kill the blocked process. */
async function entered(start: Start, { child, mainPid }: Spawned): Promise<number | null> {
  const { signal, launch, cgroup } = start;
  // The namespaces may not exist yet, so kill each process individually.
  const marks = marksOf(launch.env);
  const tree = new ProcessTree({
    rootPid: child.pid,
    mainPid: 0,
    isNamespace: false,
    marks,
    cgroup,
  });
  let cancelKill = (): void => undefined;
  const giveUp = (): void => {
    cancelKill = afterAwakeMillis(ENTRY_MILLIS, () => void tree.kill());
  };
  signal.addEventListener("abort", giveUp, { once: true });
  try {
    return await mainPid;
  } finally {
    signal.removeEventListener("abort", giveUp);
    cancelKill();
  }
}

type Spawned = {
  readonly child: Bun.Subprocess;
  /** The command's pid inside the sandbox, or null if the setup failed. */
  readonly mainPid: Promise<number | null>;
  readonly status: SandboxStatus;
  readonly output: OutputPipes;
  /** What a program wrote before the command started. */
  readonly earlyText: () => string;
  readonly outputEnded: () => Promise<void>;
  readonly resize?: (size: TerminalSize) => void;
};

function spawn(plan: EncodedPlan, start: Start): Result<Spawned, StartFailure> {
  const { launch } = start;
  const [stdout, stderr, status] = [taskPipe(launch), taskPipe(launch), createSocketPair()];
  const input = openInput(launch);
  const own = [input.readFd, stdout.writeFd, stderr.writeFd] as const;
  const given = [...own, status.writeFd] as const;
  let child: Spawned["child"] | undefined;
  try {
    child = withLauncherFiles(
      plan.bytes,
      (fds) =>
        Bun.spawn([LAUNCHER_PATH], {
          ...launcherOptions(launch),
          stdio: [...given, ...fds, ...plan.files],
          detached: true,
        }),
      plan.launcherCopy,
    );
    input.feed(child.exited);
    return ok(watch(child, [stdout.readFd, stderr.readFd, status.readFd], launch));
  } catch (error) {
    // Once there is a child, readers own the descriptors. A second close could hit another task's.
    if (child === undefined) {
      for (const { readFd } of [stdout, stderr, status]) closeSync(readFd);
      input.feed(Promise.resolve());
    } else child.kill("SIGKILL");
    // Too many processes or too little memory is a node failure, not a job failure.
    return err({ kind: "aborted", detail: `cannot start the task's process: ${String(error)}` });
  } finally {
    for (const fd of given) closeSync(fd);
  }
}

/** Gives the command its own terminal, whose output is reported as stdout. */
function spawnOn(
  { columns: cols, rows }: TerminalSize,
  plan: EncodedPlan,
  start: Start,
): Result<Spawned, StartFailure> {
  const { onOutput, stdin } = start.launch;
  const status = createPipe();
  const early = new EarlyOutput((bytes) => onOutput("stdout", bytes));
  const { promise: ended, resolve: end } = Promise.withResolvers<void>();
  const flushed = new Changes();
  let bytes = 0;
  try {
    const child = withLauncherFiles(
      plan.bytes,
      (fds) =>
        Bun.spawn([LAUNCHER_PATH], {
          ...launcherOptions(start.launch),
          stdio: [null, null, null, status.writeFd, ...fds, ...plan.files],
          terminal: {
            cols,
            rows,
            exit: () => end(),
            drain: () => flushed.notify(),
            data: (_, chunk) => {
              bytes += chunk.length;
              void early.write(Uint8Array.from(chunk));
            },
          },
        }),
      plan.launcherCopy,
    );
    const { terminal } = child;
    if (terminal === undefined) throw new Error("cannot allocate a terminal for the command");
    void ended.then(() => terminal.close());
    const reader = { ended, isHeld: () => false, bytes: () => bytes, cancel: end };
    const sandboxStatus = readStatus(status.readFd);
    const mainPid = releasing(early, sandboxStatus.mainPid);
    // Delay the input: an early Ctrl-C would kill the sandbox instead of the command.
    void mainPid.then(() => typeInto(terminal, stdin, flushed));
    return ok({
      child,
      mainPid,
      status: sandboxStatus,
      output: { names: [], readers: [] },
      earlyText: () => early.text(),
      outputEnded: () => drained([reader], TERMINAL_DRAIN_LIMITS),
      resize: ({ columns, rows }) => {
        if (!terminal.closed) terminal.resize(columns, rows);
      },
    });
  } catch (error) {
    closeSync(status.readFd);
    return err({ kind: "aborted", detail: `cannot start the task's process: ${String(error)}` });
  } finally {
    closeSync(status.writeFd);
  }
}

/** Writes in small chunks, because a terminal accepts all input and buffers what is not read. */
async function typeInto(
  terminal: Bun.Terminal,
  stdin: AsyncIterable<Uint8Array> | null,
  flushed: Changes,
): Promise<void> {
  for await (const chunk of stdin ?? []) {
    if (terminal.closed) return;
    const taken = flushed.next();
    terminal.write(chunk);
    await taken;
  }
}

/** The writer sleeps while the pipe is full. The buffer must keep the task busy for that long. */
const INPUT_PIPE_BYTES = 512 * 1024;

type Input = {
  readonly readFd: number;
  /** Feeds input until the task exits. Call it only once. */
  readonly feed: (ended: Promise<unknown>) => void;
};

function openInput(launch: TaskLaunch): Input {
  const { stdin } = launch;
  // As under nohup, a descriptor that is open only for writing makes each read fail.
  const mode = launch.spec.lacksInput ? "w" : "r";
  if (stdin === null) return { readFd: openSync("/dev/null", mode), feed: () => undefined };
  const { readFd, writeFd } = createPipe();
  widenPipe(writeFd, INPUT_PIPE_BYTES);
  giveToTask(readFd, launch);
  // If this host died before it wrote, the task would take the closed pipe for an empty input.
  const rest = stdin.stored ? storedInput(fillPipe(writeFd, stdin.stored)) : stdin;
  return { readFd, feed: (ended) => void feedPipe(writeFd, rest, ended) };
}

/** The task may reopen the pipe as `/dev/stderr`, so its user must have access. */
function taskPipe(launch: TaskLaunch): ReturnType<typeof createPipe> {
  const pipe = createPipe();
  giveToTask(pipe.writeFd, launch);
  return pipe;
}

const launcherOptions = (launch: TaskLaunch) => ({
  argv0: LAUNCHER_NAME,
  cwd: "/",
  env: entryEnvironment(launch),
});

function watch(
  child: Bun.Subprocess,
  [stdoutFd, stderrFd, statusFd]: readonly [number, number, number],
  { onOutput }: TaskLaunch,
): Spawned {
  const early = new EarlyOutput((bytes) => onOutput("stderr", bytes));
  const pipes = [stdoutFd, stderrFd].map((fd) => `pipe:[${fstatSync(fd).ino}]`);
  const status = readStatus(statusFd);
  const stdout = readPipe(stdoutFd, (bytes) => onOutput("stdout", bytes));
  const stderr = readPipe(stderrFd, (bytes) => early.write(bytes));
  return {
    child,
    mainPid: releasing(early, status.mainPid),
    status,
    output: { names: pipes, readers: [stdout, stderr] },
    earlyText: () => early.text(),
    outputEnded: () => drained([stdout, stderr]),
  };
}

async function releasing(
  early: EarlyOutput,
  mainPid: Promise<number | null>,
): Promise<number | null> {
  const pid = await mainPid;
  if (pid !== null) early.release();
  return pid;
}

/** The last line of a log, or an empty string if there is none. */
function lastOf(logFile: string): string {
  if (logFile === "" || !existsSync(logFile)) return "";
  return readFileSync(logFile, "utf8").trim().slice(-ERROR_BYTES_MAX);
}

/** Time spent under backpressure does not count towards the timeout. */
async function drained(
  readers: readonly Omit<PipeReader, "fd" | "hasEnded">[],
  most = PIPE_DRAIN_LIMITS,
): Promise<void> {
  let [seconds, silentSeconds, before] = [0, 0, -1];
  const timer = setInterval(() => {
    if (readers.some((reader) => reader.isHeld())) return;
    const bytes = readers.reduce((sum, reader) => sum + reader.bytes(), 0);
    silentSeconds = bytes === before ? silentSeconds + 1 : 0;
    before = bytes;
    seconds += 1;
    const isFinished = silentSeconds >= most.silentSeconds || seconds >= most.seconds;
    if (isFinished) for (const reader of readers) reader.cancel();
  }, 1000);
  await Promise.all(readers.map(({ ended }) => ended));
  clearInterval(timer);
}

function runningTask(
  start: Start,
  spawned: Spawned,
  { mainPid, startedAtMillis }: { readonly mainPid: number; readonly startedAtMillis: number },
): LaunchedProcess {
  const { sandbox, launch, cgroup } = start;
  const { child } = spawned;
  const tree = new ProcessTree({
    rootPid: child.pid,
    mainPid,
    isNamespace: sandbox.isNamespace,
    marks: marksOf(launch.env),
    cgroup,
  });
  // After the exit the pid may be reused. Remaining processes are killed below.
  const hasEnded = (): boolean => child.exitCode !== null || child.signalCode !== null;
  const meter = meterProcess(child, cgroup?.metered ?? null, {
    spec: launch.spec,
    startedAtMillis,
  });
  const scratch = sandbox.isNamespace ? watchScratch(launch, () => initBelow(child.pid)) : null;
  const wait = new BackgroundWait(launch);
  let wasStopped = false;
  const exited = async (): Promise<TaskExit> => {
    const ending = { ...start, ...spawned, tree, wait, wasStopped: () => wasStopped };
    const { exitCode, killedProcesses } = await endProcesses(ending);
    await spawned.outputEnded();
    const exit = exitOf(exitCode, child, cgroup);
    const use = meter.finish();
    const filled = scratch?.(exit.exitCode !== 0);
    void cgroup?.remove();
    return { ...exit, ...use, ...filled, killedProcesses };
  };
  return {
    pid: child.pid,
    exited: exited(),
    usage: meter.live,
    terminate: async () => {
      const wasRunning = !hasEnded() && tree.terminate();
      wasStopped ||= wasRunning;
      if (wasRunning) wait.onTerminated();
      else wait.shorten();
      return wasRunning;
    },
    kill: async () => {
      const wasRunning = !wait.cancel() && !hasEnded() && tree.kill();
      wasStopped ||= wasRunning;
      return wasRunning;
    },
    signal: async (signal) => !hasEnded() && tree.signal(signal),
    mainPid: () => (hasEnded() ? null : tree.mainPid()),
    resize: (size) => spawned.resize?.(size),
  };
}

function exitOf(
  reportedCode: number | null,
  child: Bun.Subprocess,
  cgroup: TaskCgroup | null,
): Omit<TaskExit, keyof MeasuredUse> {
  const code = reportedCode ?? child.exitCode;
  const signal = code === null ? String(child.signalCode) : signalOf(code);
  const exitCode = code ?? 128 + signalNumber(signal);
  return {
    exitCode,
    signal,
    oomKilled: (cgroup?.oomKills() ?? 0) > 0,
    hasHitPids: exitCode !== 0 && (cgroup?.rejectedForks() ?? 0) > 0,
    lostDetail: "",
  };
}
