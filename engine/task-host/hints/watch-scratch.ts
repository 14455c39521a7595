import { closeSync, constants, openSync, statfsSync } from "node:fs";
import { orNull } from "../../lib/result.ts";
import type { TaskExit, TaskLaunch } from "../drivers/task-driver.ts";

/** A task that ends sooner is unlikely to fill a file system, so it is not watched. */
const DELAY_MILLIS = 10;

/** Call it once, after the task has exited. Returns what a failed task left full. */
export type ScratchWatch = (hasFailed: boolean) => Pick<TaskExit, "hasFilledTmp" | "hasFilledShm">;

/**
 * Keeps a task's /tmp and /dev/shm open, because they disappear with its last process. `findInit`
 * returns the host pid of process 1 of the sandbox, whose root directory the task cannot change.
 */
export function watchScratch(
  { mounts }: Pick<TaskLaunch, "mounts">,
  findInit: () => number | null,
): ScratchWatch {
  let fds: readonly (number | null)[] = [];
  const timer = setTimeout(() => {
    const pid = findInit();
    fds = ["/tmp", "/dev/shm"].map((path) =>
      pid === null || mounts.some(({ target }) => target === path) ? null : openIn(pid, path),
    );
  }, DELAY_MILLIS);
  return (hasFailed) => {
    clearTimeout(timer);
    const [hasFilledTmp = false, hasFilledShm = false] = fds.map(
      (fd) => fd !== null && hasFailed && statfsSync(`/proc/self/fd/${fd}`).bfree === 0,
    );
    for (const fd of fds) if (fd !== null) closeSync(fd);
    return { hasFilledTmp, hasFilledShm };
  };
}

/** Null if the task has exited, or belongs to a user whose processes nl cannot inspect. */
const openIn = (pid: number, path: string): number | null =>
  orNull(() => openSync(`/proc/${pid}/root${path}`, constants.O_DIRECTORY | constants.O_NOFOLLOW));
