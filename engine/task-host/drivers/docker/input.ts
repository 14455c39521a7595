import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Duplex } from "node:stream";
import type { RunningTask, TaskLaunch } from "../task-driver.ts";

/**
 * Passes `input` on as fast as the task reads it. A task that reads no more, or has ended, ends this.
 * Input that breaks off ends the task: it must not take a part for the whole.
 */
export async function feedInput(
  stream: NodeJS.ReadWriteStream,
  { stdin, directory }: TaskLaunch,
  task: RunningTask,
): Promise<void> {
  if (stdin === null) return;
  // No race with a promise for it: that would hold every chunk until the end.
  let isOpen = true;
  const close = (): void => {
    isOpen = false;
  };
  stream.once("close", close).once("error", close);
  // The daemon does not close it while there is something that the task has not read.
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

/** False: it was cut before all of it had arrived. */
const hasEnded = (stream: NodeJS.WritableStream): Promise<boolean> =>
  new Promise((resolve) => stream.end((error?: Error | null) => resolve(!error)));

/** Thrown on, what the disk refuses would end the task host, and with it every task. */
function remember(directory: string): void {
  try {
    writeFileSync(markOf(directory), "");
  } catch {
    // Then it counts as cut, which is the safe side.
  }
}

/** There when all input was handed over: else it ended with the host that did so. */
const markOf = (directory: string): string => join(directory, "input-is-whole");

/** The daemon has closed the input of a task whose host died: the task took that for its end. */
export const wasInputCut = ({ spec, directory }: TaskLaunch): boolean =>
  (spec.interactive || spec.stdin !== "") && !existsSync(markOf(directory));

/** Or closed: then nothing more is written. */
const drained = (stream: NodeJS.EventEmitter): Promise<void> =>
  new Promise((resolve) => {
    const events = ["drain", "close", "error"];
    const finish = (): void => {
      for (const event of events) stream.off(event, finish);
      resolve();
    };
    for (const event of events) stream.on(event, finish);
  });
