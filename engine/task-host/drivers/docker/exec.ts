import type Dockerode from "dockerode";
import { err, ok, type Result } from "../../../lib/result.ts";
import { tryReadFile } from "../../../storage/small-files/try-read-file.ts";
import { sendSignal } from "../process/process-table.ts";
import type { ExecLaunch, RunningExec, TerminalSize } from "../task-driver.ts";
import { errorText } from "./failure.ts";
import { readStream } from "./stream.ts";

/** The daemon learns an exec's exit code shortly after the end of its output. */
const ROUNDS_MAX = 100;
/** It accepts an exec before it starts it, which takes seconds on a busy machine. */
const START_ROUNDS_MAX = 1_500;
const PAUSE_MILLIS = 20;

/** Runs a command in a container. Docker applies the container's user, limits and filter. */
export async function openInContainer(
  container: Dockerode.Container,
  program: ExecLaunch,
  ofElement: Pick<Dockerode.ExecCreateOptions, "Env" | "WorkingDir" | "User"> = {},
): Promise<Result<RunningExec, string>> {
  const { command, terminal, onOutput, stdin } = program;
  try {
    const exec = await container.exec({
      ...ofElement,
      AttachStdin: true,
      AttachStdout: true,
      AttachStderr: true,
      Cmd: [...command],
      Tty: terminal !== null,
    });
    const stream = await exec.start({ hijack: true, stdin: true, Tty: terminal !== null });
    const ended = new Promise<void>((resolve) => {
      // A second error without a listener would crash the host.
      for (const event of ["end", "close", "error"]) stream.on(event, () => resolve());
    });
    if (terminal === null) readStream(stream, onOutput);
    else showTerminal(stream, onOutput);
    const resize = async ({ columns: w, rows: h }: TerminalSize): Promise<void> => {
      // An exec that has just exited cannot be resized.
      await exec.resize({ w, h }).catch(() => undefined);
    };
    if (terminal !== null) await resize(terminal);
    // Keep a terminal open at the end of the input: Docker would otherwise close it.
    void feed(stream, stdin).then(() => terminal === null && stream.end());
    return ok({
      exited: ended.then(() => execExitCode(exec)),
      resize,
      kill: () => end(container, exec, stream),
    });
  } catch (error) {
    return err(errorText(error));
  }
}

/** A terminal merges both streams and has no frame headers. */
function showTerminal(stream: NodeJS.ReadableStream, onOutput: ExecLaunch["onOutput"]): void {
  stream.on("data", (bytes: Buffer) => {
    const drained = onOutput("stdout", bytes);
    if (drained === undefined) return;
    stream.pause();
    void drained.then(() => stream.resume());
  });
}

async function feed(
  stream: NodeJS.WritableStream,
  stdin: AsyncIterable<Uint8Array>,
): Promise<void> {
  for await (const chunk of stdin) {
    if (!stream.writable) return;
    if (!stream.write(chunk)) await new Promise((resolve) => stream.once("drain", resolve));
  }
}

async function execExitCode(exec: Dockerode.Exec): Promise<number> {
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const { Running: runs, ExitCode: code } = await exec.inspect().catch(() => REMOVED);
    if (!runs) return code ?? REMOVED.ExitCode;
    await Bun.sleep(PAUSE_MILLIS);
  }
  return REMOVED.ExitCode;
}

/** The exit code of an exec that was killed with its container. */
const REMOVED = { Running: false, ExitCode: 137, Pid: 0 };

/** Docker has no call to kill an exec. With a remote daemon, closing the input has to suffice. */
async function end(
  { id }: Dockerode.Container,
  exec: Dockerode.Exec,
  stream: NodeJS.ReadWriteStream,
): Promise<void> {
  const pid = await pidOf(exec);
  if (isInContainer(id, pid)) sendSignal(pid, "SIGKILL");
  stream.end();
}

/** Returns 0 if the exec has exited. One that is starting has neither a pid nor an exit code. */
async function pidOf(exec: Dockerode.Exec): Promise<number> {
  for (let round = 0; round < START_ROUNDS_MAX; round++) {
    const { ExitCode: code, Running: runs, Pid: pid } = await exec.inspect().catch(() => REMOVED);
    if (runs && pid > 0) return pid;
    if (!runs && code !== null) return 0;
    await Bun.sleep(PAUSE_MILLIS);
  }
  return 0;
}

/** On this machine, the same pid may belong to an unrelated process. */
export function isInContainer(containerId: string, pid: number): boolean {
  return tryReadFile(`/proc/${pid}/cgroup`, "latin1")?.includes(containerId) ?? false;
}
