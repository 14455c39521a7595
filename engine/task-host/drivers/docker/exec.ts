import { readFileSync } from "node:fs";
import type Dockerode from "dockerode";
import { err, ok, type Result } from "../../../lib/result.ts";
import { sendSignal } from "../process/process-table.ts";
import type { ExecLaunch, RunningExec, TerminalSize } from "../task-driver.ts";
import { textOf } from "./failure.ts";
import { readStream } from "./stream.ts";

/** The daemon knows a program's id a moment after its start, and its code a moment after its last byte. */
const ROUNDS_MAX = 100;
const PAUSE_MILLIS = 20;

/** Runs a program in a container: with its user, limits and filter, as Docker does by itself. */
export async function openInContainer(
  container: Dockerode.Container,
  program: ExecLaunch,
): Promise<Result<RunningExec, string>> {
  const { command, terminal, onOutput, stdin } = program;
  try {
    const exec = await container.exec({
      AttachStdin: true,
      AttachStdout: true,
      AttachStderr: true,
      Cmd: [...command],
      Tty: terminal !== null,
    });
    const stream = await exec.start({ hijack: true, stdin: true, Tty: terminal !== null });
    const ended = new Promise<void>((resolve) => {
      // One that breaks twice, with nobody to hear it, would end the host.
      for (const event of ["end", "close", "error"]) stream.on(event, () => resolve());
    });
    if (terminal === null) readStream(stream, onOutput);
    else showTerminal(stream, onOutput);
    const resize = async ({ columns: w, rows: h }: TerminalSize): Promise<void> => {
      // One that has just ended has no size.
      await exec.resize({ w, h }).catch(() => undefined);
    };
    if (terminal !== null) await resize(terminal);
    // The end of what is typed is no end of a terminal: Docker would take it away.
    void feed(stream, stdin).then(() => terminal === null && stream.end());
    return ok({
      exited: ended.then(() => codeOf(exec)),
      resize,
      kill: () => end(container, exec, stream),
    });
  } catch (error) {
    return err(textOf(error));
  }
}

/** Both streams in one, without the headers. */
function showTerminal(stream: NodeJS.ReadableStream, onOutput: ExecLaunch["onOutput"]): void {
  stream.on("data", (bytes: Buffer) => {
    const room = onOutput("stdout", bytes);
    if (room === undefined) return;
    stream.pause();
    void room.then(() => stream.resume());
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

async function codeOf(exec: Dockerode.Exec): Promise<number> {
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const { Running: runs, ExitCode: code } = await exec.inspect().catch(() => GONE);
    if (!runs) return code ?? GONE.ExitCode;
    await Bun.sleep(PAUSE_MILLIS);
  }
  return GONE.ExitCode;
}

/** With its container, that is by KILL. */
const GONE = { Running: false, ExitCode: 137 };

/** Docker has no call for it. Where its daemon is on another machine, the end of its input has to do. */
async function end(
  { id }: Dockerode.Container,
  exec: Dockerode.Exec,
  stream: NodeJS.ReadWriteStream,
): Promise<void> {
  const pid = await pidOf(exec);
  if (isIn(id, pid)) sendSignal(pid, "SIGKILL");
  stream.end();
}

/** 0: it has ended. One that begins has none for a moment. */
async function pidOf(exec: Dockerode.Exec): Promise<number> {
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const { Running: runs, Pid: pid } = await exec.inspect().catch(() => ({ ...GONE, Pid: 0 }));
    if (!runs || pid > 0) return runs ? pid : 0;
    await Bun.sleep(PAUSE_MILLIS);
  }
  return 0;
}

/** On this machine the same number may be anybody's. */
function isIn(containerId: string, pid: number): boolean {
  try {
    return readFileSync(`/proc/${pid}/cgroup`, "latin1").includes(containerId);
  } catch {
    return false;
  }
}
