import { closeSync, constants, openSync, statfsSync } from "node:fs";
import { orNull } from "../../lib/result.ts";
import type { TaskLaunch } from "../drivers/task-driver.ts";

/** A task that ends sooner is unlikely to fill /tmp, so it is not watched. */
const DELAY_MILLIS = 10;

/** Call it once, after the task has exited. Returns whether a failed task left /tmp full. */
export type TmpWatch = (hasFailed: boolean) => boolean;

/**
 * Keeps a task's /tmp open, because the file system disappears with its last process. `findInit`
 * returns the host pid of process 1 of the sandbox, whose root directory the task cannot change.
 */
export function watchTmp(
  { mounts }: Pick<TaskLaunch, "mounts">,
  findInit: () => number | null,
): TmpWatch {
  if (mounts.some(({ target }) => target === "/tmp")) return () => false;
  let fd: number | null = null;
  const timer = setTimeout(() => {
    fd = openTmp(findInit());
  }, DELAY_MILLIS);
  return (hasFailed) => {
    clearTimeout(timer);
    if (fd === null) return false;
    const isFull = hasFailed && statfsSync(`/proc/self/fd/${fd}`).bfree === 0;
    closeSync(fd);
    return isFull;
  };
}

/** Null if the task has exited, or belongs to a user whose processes nl cannot inspect. */
function openTmp(pid: number | null): number | null {
  if (pid === null) return null;
  return orNull(() =>
    openSync(`/proc/${pid}/root/tmp`, constants.O_DIRECTORY | constants.O_NOFOLLOW),
  );
}
