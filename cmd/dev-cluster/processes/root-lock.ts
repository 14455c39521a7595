import { accessSync, constants } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Interrupted } from "../../cli/interrupted.ts";
import type { World } from "../../cli/world.ts";
import { livingProcess, releaseProcessFile, tryHoldProcessFile } from "./process-file.ts";

const POLL_MILLIS = 100;
const SHARED_DIRECTORY = "/tmp";

/**
 * Runs `work` while no other nl of this user starts or stops the cluster in `root`: two at once
 * would start each node twice. The lock of a holder that is dead counts for nothing. It is not in
 * `root`, which may not exist yet, nor beside it, where this user may not write.
 */
export async function withRootLock<T>(
  root: string,
  world: World,
  work: () => Promise<T>,
): Promise<T> {
  const path = lockPath(root);
  await take(path, world);
  try {
    return await work();
  } finally {
    releaseProcessFile(path);
  }
}

/** The same from a terminal, a service and cron, whose environments differ: TMPDIR, too. */
const lockPath = (root: string): string =>
  join(lockDirectory(), `nl-${process.getuid?.() ?? 0}-${Bun.hash(root).toString(36)}.lock`);

function lockDirectory(): string {
  try {
    accessSync(SHARED_DIRECTORY, constants.W_OK);
    return SHARED_DIRECTORY;
  } catch {
    return tmpdir(); // A machine may have its place for such files elsewhere.
  }
}

async function take(path: string, world: World): Promise<void> {
  let told = false;
  while (!tryHold(path)) {
    if (world.interrupted.aborted) throw new Interrupted("nothing was changed");
    const holder = livingProcess(path);
    if (!told && holder !== null) {
      world.err(`waiting for another nl that is at work here (pid ${holder})…\n`);
      told = true;
    }
    await Bun.sleep(POLL_MILLIS);
  }
}

/** A disk without room for a lock is no reason not to stop what is on it, or not to start it again. */
function tryHold(path: string): boolean {
  try {
    return tryHoldProcessFile(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOSPC") throw error;
    return livingProcess(path) === null;
  }
}
