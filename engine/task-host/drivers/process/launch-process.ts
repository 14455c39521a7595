import { closeSync, existsSync, fstatSync, openSync, readFileSync } from "node:fs";
import { err, ok, type Result } from "../../../lib/result.ts";
import { DEFAULT_UMASK } from "../../../model/here.ts";
import type { MeasuredUse } from "../../../model/usage/measured-use.ts";
import { afterAwakeMillis } from "../../after-millis.ts";
import { watchTmp } from "../../hints/watch-tmp.ts";
import { createPipe, createSocketPair, widenPipe } from "../../libc.ts";
import { Changes } from "../../tasks/changes.ts";
import { meterProcess } from "../../usage/process-meter.ts";
import { EarlyOutput } from "../early-output.ts";
import { signalNumber, signalOf } from "../exit-signal.ts";
import { storedInput } from "../standard-input.ts";
import {
  OPEN_FILES_MAX,
  type RunningTask,
  type StartFailure,
  type TaskExit,
  type TaskLaunch,
  type TerminalSize,
} from "../task-driver.ts";
import { BackgroundWait } from "./background-wait.ts";
import type { TaskCgroup } from "./cgroups.ts";
import { feedPipe, fillPipe } from "./feed-pipe.ts";
import { quoted } from "./main-program.ts";
import { initBelow, limitMark } from "./process-table.ts";
import { ProcessTree } from "./process-tree.ts";
import { type PipeReader, readPipe } from "./read-pipe.ts";
import { giveToTask, marksOf, type Sandbox, type SandboxEntry } from "./sandbox.ts";
import { readStatus, type SandboxStatus, sandboxBackground } from "./sandbox-init.ts";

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
  const entry = start.sandbox.enter({ ...start.launch, cgroup: start.cgroup?.metered?.paths });
  if (!entry.ok) return err({ kind: "not-started", detail: entry.error });
  const { terminal } = start;
  const startedAtMillis = performance.now();
  const spawned = terminal ? spawnOn(terminal, entry.value, start) : spawn(entry.value, start);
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
  const setupError = spawned.value.setupError();
  const isHere = start.launch.account !== undefined;
  const subject = isHere ? "here" : `cannot enter the ${start.sandbox.name} sandbox`;
  return err({ kind: "not-started", detail: `${subject}: ${setupError}` });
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
  /** The output pipes as `/proc` names them, and whether any process has one open. */
  readonly output: { readonly pipes: readonly string[]; readonly isOpen: () => boolean };
  readonly setupError: () => string;
  readonly outputEnded: () => Promise<void>;
  readonly resize?: (size: TerminalSize) => void;
};

function spawn(entry: SandboxEntry, start: Start): Result<Spawned, StartFailure> {
  const { launch } = start;
  const [stdout, stderr, status] = [taskPipe(launch), taskPipe(launch), createSocketPair()];
  const input = openInput(launch);
  const own = [input.readFd, stdout.writeFd, stderr.writeFd] as const;
  const given = [...own, status.writeFd, ...entry.fds] as const;
  let child: Spawned["child"] | undefined;
  try {
    child = Bun.spawn([...limited(entry, start)], {
      cwd: entry.cwd,
      env: entry.env,
      stdio: [...given],
      detached: true,
    });
    input.feed(child.exited);
    return ok(watch(child, [stdout.readFd, stderr.readFd, status.readFd], { launch, entry }));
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
  entry: SandboxEntry,
  start: Start,
): Result<Spawned, StartFailure> {
  const { onOutput, stdin } = start.launch;
  const status = createPipe();
  const early = new EarlyOutput((bytes) => onOutput("stdout", bytes));
  const { promise: ended, resolve: end } = Promise.withResolvers<void>();
  const flushed = new Changes();
  let bytes = 0;
  const given = [status.writeFd, ...entry.fds];
  try {
    const child = Bun.spawn([...limited(entry, start)], {
      cwd: entry.cwd,
      env: entry.env,
      stdio: [null, null, null, ...given],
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
    });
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
      output: { pipes: [], isOpen: () => false },
      setupError: () => early.text() || `it exited with code ${child.exitCode}`,
      outputEnded: () => drained([reader], TERMINAL_DRAIN_LIMITS),
      resize: ({ columns, rows }) => {
        if (!terminal.closed) terminal.resize(columns, rows);
      },
    });
  } catch (error) {
    closeSync(status.readFd);
    return err({ kind: "aborted", detail: `cannot start the task's process: ${String(error)}` });
  } finally {
    for (const fd of given) closeSync(fd);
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
  if (stdin === null) return { readFd: openSync("/dev/null", "r"), feed: () => undefined };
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

/** Joins the cgroups first, so that everything the task does happens inside them. */
function limited(entry: SandboxEntry, { sandbox, cgroup, launch }: Start): readonly string[] {
  const join = 'while [ "$1" != -- ]; do echo $$ >"$1" || exit 1; shift; done; shift; ';
  // When memory is short, the kernel should kill tasks before nl.
  const first = "echo 500 >/proc/self/oom_score_adj 2>/dev/null; ";
  // As in a shell, a job with `here` may raise its limit of open files.
  const files = `ulimit ${launch.account === undefined ? "-n" : "-S -n"} ${OPEN_FILES_MAX} 2>/dev/null; `;
  const umask = `umask ${quoted(launch.spec.umask || DEFAULT_UMASK)} || exit 1; `;
  const isContained = sandbox.isNamespace || (cgroup?.joinFiles.length ?? 0) > 0;
  // A probe has no marks, so all probes would get the same value.
  const needsMark = !isContained && "NL_JOB_ID" in launch.env;
  const mark = needsMark ? markProcesses(limitMark(marksOf(launch.env))) : "";
  const trap = entry.ignoresStopSignals ? "trap '' TERM HUP; " : "";
  const script = `${trap}${join}${first}${umask}ulimit -c 0; ${files}${mark}exec "$@"`;
  return ["/bin/sh", "-c", script, "nl", ...(cgroup?.joinFiles ?? []), "--", ...entry.argv];
}

/** Sets the soft limit of file locks. The option differs between shells. */
const markProcesses = (mark: bigint): string =>
  `ulimit -S -x ${mark} 2>/dev/null || ulimit -S -w ${mark} 2>/dev/null; `;

function watch(
  child: Bun.Subprocess,
  [stdoutFd, stderrFd, statusFd]: readonly [number, number, number],
  { launch: { onOutput }, entry }: { readonly launch: TaskLaunch; readonly entry: SandboxEntry },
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
    output: { pipes, isOpen: () => !(stdout.hasEnded() && stderr.hasEnded()) },
    setupError: () =>
      early.text() || lastOf(entry.logFile) || `it exited with code ${child.exitCode}`,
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
  readers: readonly Omit<PipeReader, "hasEnded">[],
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
  const meter = meterProcess(child, cgroup?.metered ?? null, startedAtMillis);
  // Process 1 of the unshare driver does not have the task's root directory.
  const tmp = sandbox.name === "bubblewrap" ? watchTmp(launch, () => initBelow(child.pid)) : null;
  const wait = new BackgroundWait(launch.spec.killGraceMillis);
  const exited = async (): Promise<TaskExit> => {
    const { exitCode, killedProcesses } = await endProcesses(sandbox, spawned, { tree, wait });
    await spawned.outputEnded();
    const exit = exitOf(exitCode, child, cgroup);
    const use = meter.finish();
    const hasFilledTmp = tmp?.(exit.exitCode !== 0) ?? false;
    void cgroup?.remove();
    return { ...exit, ...use, hasFilledTmp, killedProcesses };
  };
  return {
    pid: child.pid,
    exited: exited(),
    outputAtLeast: false,
    usage: meter.live,
    terminate: async () => {
      const wasRunning = !hasEnded() && tree.terminate();
      if (!wasRunning) wait.cancel();
      return wasRunning;
    },
    kill: async () => !wait.cancel() && !hasEnded() && tree.kill(),
    signal: async (signal) => !hasEnded() && tree.signal(signal),
    mainPid: () => (hasEnded() ? null : tree.mainPid()),
    resize: (size) => spawned.resize?.(size),
  };
}

/** Resolves when no process of the task is left. `exitCode` is null unless process 1 sent it. */
async function endProcesses(
  { isNamespace }: Sandbox,
  { child, status, output }: Spawned,
  { tree, wait }: { readonly tree: ProcessTree; readonly wait: BackgroundWait },
): Promise<{ readonly exitCode: number | null; readonly killedProcesses: readonly string[] }> {
  let killedProcesses: readonly string[] = [];
  const exitCode = isNamespace ? await status.exitCode : null;
  if (exitCode !== null) {
    killedProcesses = await wait.run(sandboxBackground(child.pid, output.pipes));
    status.close();
  }
  await child.exited;
  if (!tree.hasRest()) return { exitCode, killedProcesses };
  if (!isNamespace && tree.orphans().length > 0) {
    const background = { processes: () => tree.orphans(), holdsOutput: output.isOpen };
    killedProcesses = await wait.run(background);
  }
  await tree.killRest();
  return { exitCode, killedProcesses };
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
