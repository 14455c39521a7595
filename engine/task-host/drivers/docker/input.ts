import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Duplex } from "node:stream";
import { firstOf, whenEmitted } from "../../../lib/first-of.ts";
import type { RunningTask, TaskLaunch } from "../task-driver.ts";

/**
 * Forwards `input` as fast as the task reads it, until the task stops reading or exits. If the
 * input is interrupted the task is killed, so that it does not treat partial input as complete.
 */
export async function feedInput(
  stream: NodeJS.ReadWriteStream,
  { stdin, directory }: TaskLaunch,
  task: RunningTask,
): Promise<void> {
  if (stdin === null) return;
  // A flag instead of `Promise.race`, which would retain every chunk until the end.
  let isOpen = true;
  const close = (): void => {
    isOpen = false;
  };
  stream.once("close", close).once("error", close);
  // The daemon does not close the stream while the task has unread input.
  void task.exited.then(() => {
    close();
    if (stream instanceof Duplex) stream.destroy();
  });
  try {
    for await (const chunk of stdin) {
      if (!isOpen) return;
      if (!stream.write(chunk)) await drained(stream);
    }
  } catch {
    await task.kill();
    return;
  }
  if (await hasEnded(stream)) remember(directory);
}

/** False if the input was interrupted before all of it had arrived. */
const hasEnded = (stream: NodeJS.WritableStream): Promise<boolean> =>
  new Promise((resolve) => stream.end((error?: Error | null) => resolve(!error)));

/** Ignores disk errors, which would otherwise crash the task host and every task. */
function remember(directory: string): void {
  try {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    writeFileSync(markOf(directory), "");
  } catch {
    // Without the marker the input counts as interrupted, which is safe.
  }
}

/** A marker file that exists once all input has been forwarded. */
const markOf = (directory: string): string => join(directory, "input-is-whole");

/** When a host dies, the daemon closes the task's input, which the task sees as a normal end. */
export const wasInputCut = ({ spec, directory }: TaskLaunch): boolean =>
  (spec.interactive || spec.stdin !== "") && !existsSync(markOf(directory));

/** Also resolves when the stream closes; nothing more is written then. */
const drained = (stream: NodeJS.EventEmitter): Promise<void> =>
  firstOf(...["drain", "close", "error"].map((event) => whenEmitted(stream, event)));
