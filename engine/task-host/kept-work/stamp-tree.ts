import { lstatSync, statfsSync, utimesSync } from "node:fs";
import { dirname } from "node:path";
import { setImmediate } from "node:timers/promises";
import { orNull } from "../../lib/result.ts";
import { JobDirectory } from "../files/job-directory.ts";
import { BATCH } from "./restore-tree.ts";
import type { Branch, WorkTree } from "./work-tree.ts";

/**
 * By the type that `statfs` reports. On tmpfs, a write through `mmap` can leave the change time as
 * it is. An overlay may lie on tmpfs, and network file systems cache their times.
 */
const TRUSTED_TYPES = { ext4: 0xef53, xfs: 0x58465342, btrfs: 0x9123683e } as const;
/** The kernel's tick is at most 10 ms. An old ext4 with small inodes has whole seconds. */
const TICK_MILLIS_MAX = 25;

type Walk = { steps: number; newestMillis: number };

/** Whether every change to a file in this directory is known to give it a new change time. */
export function tracksChanges(directory: string): boolean {
  const type = orNull(() => statfsSync(directory).type >>> 0);
  return Object.values(TRUSTED_TYPES).some((trusted) => trusted === type);
}

/**
 * Records the stamps of the entries that the host has written. Then it waits until the file
 * system's clock has passed them, because a change within the same tick would be invisible. Returns
 * false if that takes too long. The root gets no stamp: it is moved, and so is always replaced.
 */
export async function stampTree({ root }: WorkTree, path: string): Promise<boolean> {
  const walk = { steps: 0, newestMillis: 0 };
  using directory = JobDirectory.open(path);
  await stampChildren(walk, root, directory);
  for (let waited = 0; waited < TICK_MILLIS_MAX; waited++) {
    if (readClock(dirname(path)) > walk.newestMillis) return true;
    await Bun.sleep(1);
  }
  return false;
}

/** A directory that has a stamp contains no entry without one. */
async function stampChildren(walk: Walk, branch: Branch, directory: JobDirectory): Promise<void> {
  for (const [name, child] of branch.children) {
    if (child.stamp !== null) continue;
    walk.steps += 1;
    if (walk.steps % BATCH === 0) await setImmediate();
    const { ino, ctimeMs } = lstatSync(directory.pathOf(name));
    child.stamp = { ino, ctimeMs };
    walk.newestMillis = Math.max(walk.newestMillis, ctimeMs);
    if (child.kind === "leaf") continue;
    using inner = directory.enter(name);
    await stampChildren(walk, child, inner);
  }
}

function readClock(directory: string): number {
  utimesSync(directory, new Date(), new Date());
  return lstatSync(directory).ctimeMs;
}
