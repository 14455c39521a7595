import { cpSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { cpus } from "node:os";
import { join } from "node:path";
import type { Lab } from "./lab.ts";

/** Where Linux keeps files in memory. */
const MEMORY = "/dev/shm";
const LAST_CORE = cpus().length - 1;

/**
 * What stands for a machine of a node's own, where all share one: the last core, which the others
 * leave to it (`onOtherCores`), and a disk that is memory. `under` starts a program there.
 */
export const OWN_CORE = { under: LAST_CORE > 0 ? ["taskset", "-c", String(LAST_CORE)] : [] };

/** While `work` runs, these processes, and what they start, use all cores but the last. */
export async function onOtherCores<T>(pids: readonly number[], work: () => Promise<T>): Promise<T> {
  pin(pids, LAST_CORE > 0 ? `0-${LAST_CORE - 1}` : "0");
  try {
    return await work();
  } finally {
    pin(pids, `0-${LAST_CORE}`);
  }
}

/** These have the last core, which the others leave to them, from now on. */
export const moveToOwnCore = (pids: readonly number[]): void => pin(pids, String(LAST_CORE));

/** Moves the directory of a node that is stopped to a disk that nobody else uses. */
export function moveToOwnDisk(lab: Lab, directory: string): void {
  const disk = mkdtempSync(join(MEMORY, "nl-bench-"));
  lab.onClose(async () => rmSync(disk, { recursive: true, force: true }));
  const moved = join(disk, "node");
  cpSync(directory, moved, { recursive: true });
  rmSync(directory, { recursive: true });
  symlinkSync(moved, directory);
}

function pin(pids: readonly number[], cores: string): void {
  for (const pid of pids) Bun.spawnSync(["taskset", "-apc", cores, String(pid)]);
}
