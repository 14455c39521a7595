import { succeeds } from "../../engine/lib/result.ts";
import type { World } from "../cli/world.ts";

/** Runs the tasks of a step as children. Each gets all input, and their lines are never mixed. */

export type Sink = (bytes: Uint8Array) => void;

export type StepTask = {
  readonly env: World["env"];
  /** Precedes each line of its output. */
  readonly label: string;
  readonly out: Sink;
  readonly err: Sink;
};

type Running = {
  readonly command: readonly string[];
  readonly killsOnBadExit: boolean;
  readonly waitSeconds: number | null;
  readonly world: Pick<World, "input" | "err">;
};

type Child = Bun.Subprocess<"pipe", "pipe", "pipe">;

const FORWARDED = ["SIGHUP", "SIGINT", "SIGQUIT", "SIGTERM", "SIGUSR1", "SIGUSR2"] as const;
/** A longer line is passed on in parts. */
const LINE_BYTES_MAX = 1024 * 1024;

/** Returns the highest exit code. That of a task that a signal ended is 128 plus the signal. */
export async function runTasks(tasks: readonly StepTask[], running: Running): Promise<number> {
  const { command, killsOnBadExit, waitSeconds, world } = running;
  const children: Child[] = [];
  const signalAll = (signal: NodeJS.Signals): void => {
    for (const { pid } of children) succeeds(() => process.kill(-pid, signal));
  };
  for (const signal of FORWARDED) process.on(signal, () => signalAll(signal));
  const run = async ({ env, label, out, err }: StepTask, rank: number): Promise<number> => {
    const stdio = { stdin: "pipe", stdout: "pipe", stderr: "pipe" } as const;
    const child = Bun.spawn([...command], { ...stdio, env, detached: true });
    children.push(child);
    const copies = [copyLines(child.stdout, label, out), copyLines(child.stderr, label, err)];
    const exited = child.exited.then((code) => {
      if (code !== 0) world.err(`srun: error: task ${rank} exited with code ${code}\n`);
      if (code !== 0 && killsOnBadExit) signalAll("SIGKILL");
      if (waitSeconds !== null) setTimeout(signalAll, waitSeconds * 1000, "SIGKILL").unref();
      return code;
    });
    return (await Promise.all([exited, ...copies]))[0];
  };
  try {
    const codes = Promise.all(tasks.map(run));
    void broadcast(world.input(), children);
    return Math.max(...(await codes));
  } catch (error) {
    signalAll("SIGKILL");
    throw error;
  }
}

async function copyLines(source: AsyncIterable<Uint8Array>, label: string, sink: Sink) {
  // Latin-1 keeps every byte.
  const write = (text: string): void => {
    const labelled = label === "" ? text : text.replace(/([^\n]+)\n?|\n/g, `${label}$1\n`);
    sink(Buffer.from(labelled, "latin1"));
  };
  let rest = "";
  for await (const chunk of source) {
    const text = rest + Buffer.from(chunk).toString("latin1");
    const end = text.lastIndexOf("\n") + 1 || (text.length > LINE_BYTES_MAX ? text.length : 0);
    write(text.slice(0, end));
    rest = text.slice(end);
  }
  write(rest);
}

/** A write fails if its task has closed the input, which is no error. */
async function broadcast(input: AsyncIterable<Uint8Array>, children: readonly Child[]) {
  const toAll = (act: (child: Child) => Promise<unknown>) => Promise.allSettled(children.map(act));
  for await (const chunk of input) {
    await toAll(async ({ stdin }) => Promise.all([stdin.write(chunk), stdin.flush()]));
  }
  await toAll(async ({ stdin }) => stdin.end());
}
