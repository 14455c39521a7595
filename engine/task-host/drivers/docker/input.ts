import type { Duplex } from "node:stream";
import { firstOf, whenAborted, whenEmitted } from "../../../lib/first-of.ts";
import type { RunningTask, TaskLaunch } from "../task-driver.ts";
import { hasMark, setMark } from "./marks.ts";
import type { DaemonLife } from "./watch.ts";

/** The connection for a container's input, and the daemon that accepted it. */
export type InputLink = {
  readonly stream: Duplex;
  readonly life: DaemonLife;
  readonly ping: () => Promise<unknown>;
};

/** So much fits into the container's pipe, together with its end, even if the task reads nothing. */
const PIPE_BYTES = 32 * 1024;
const KILL_AGAIN_MILLIS = 1000;

/**
 * Feeds the task. A daemon that exits drops the input that it holds, and the next one keeps the
 * task's input open. The task then has no result, unless all input had reached the container.
 */
export function withInput(task: RunningTask, launch: TaskLaunch, link: InputLink): RunningTask {
  const { stream, life, ping } = link;
  const exited = new AbortController();
  void task.exited.then(() => exited.abort());
  // The daemon closes the connection once it has passed on the end of the input.
  const closed = firstOf(whenEmitted(stream.resume(), "close"));
  let hasArrived = false;
  void feedInput(stream, launch, task).then(async (bytes) => {
    if (bytes === null || bytes > PIPE_BYTES) return;
    await closed;
    const responds = await ping().then(
      () => true,
      () => false,
    );
    hasArrived = responds && !life.aborted;
  });
  const outcome = firstOf(whenAborted(life), whenAborted(exited.signal)).then(() =>
    exited.signal.aborted || hasArrived ? task : endedByCut(task, "Docker restarted"),
  );
  return { ...task, exited: outcome.then((one) => one.exited) };
}

/** Kills the task, because a result computed from truncated input is not valid. */
export function endedByCut(task: RunningTask, cause: string): RunningTask {
  const kill = (): void => void task.kill();
  kill();
  // The daemon may be unavailable.
  const timer = setInterval(kill, KILL_AGAIN_MILLIS);
  const lostDetail = `its input was interrupted when ${cause}`;
  const exited = task.exited.finally(() => clearInterval(timer));
  return { ...task, exited: exited.then((exit) => ({ ...exit, lostDetail })) };
}

/**
 * Forwards `input` as fast as the task reads it, until the task stops reading or exits. If the
 * input is interrupted the task is killed, so that it does not treat partial input as complete.
 * Returns the size of the input, or null if not all of it was sent.
 */
export async function feedInput(
  stream: Duplex,
  { stdin, directory }: TaskLaunch,
  task: RunningTask,
): Promise<number | null> {
  // A flag instead of `Promise.race`, which would retain every chunk until the end.
  let isOpen = true;
  const close = (): void => {
    isOpen = false;
  };
  stream.once("close", close).on("error", close);
  // The daemon does not close the stream while the task has unread input.
  void task.exited.then(() => {
    close();
    stream.destroy();
  });
  let bytes = 0;
  try {
    for await (const chunk of stdin ?? []) {
      if (!isOpen) return null;
      bytes += chunk.length;
      if (!stream.write(chunk)) await drained(stream);
    }
  } catch {
    await task.kill();
    return null;
  }
  if (!(await hasEnded(stream))) return null;
  setMark(directory, "input-is-whole");
  return bytes;
}

/** False if the input was interrupted before all of it had arrived. */
const hasEnded = (stream: NodeJS.WritableStream): Promise<boolean> =>
  new Promise((resolve) => stream.end((error?: Error | null) => resolve(!error)));

/** When a host dies, the daemon closes the task's input, which the task sees as a normal end. */
export const wasInputCut = ({ spec, directory }: TaskLaunch): boolean =>
  (spec.interactive || spec.stdin !== "") && !hasMark(directory, "input-is-whole");

/** Also resolves when the stream closes; nothing more is written then. */
const drained = (stream: NodeJS.EventEmitter): Promise<void> =>
  firstOf(...["drain", "close", "error"].map((event) => whenEmitted(stream, event)));
