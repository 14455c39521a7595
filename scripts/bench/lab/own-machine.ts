import { cpSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { cpus } from "node:os";
import { join } from "node:path";
import type { Lab } from "./lab.ts";

/** Linux's in-memory file system. */
const MEMORY = "/dev/shm";
const LAST_CORE = cpus().length - 1;

/**
 * Simulates a separate machine: the last core, which other processes avoid (`onOtherCores`), and
 * an in-memory disk. `under` starts a program on that core.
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

/** Pins these processes to the reserved last core. */
export const moveToOwnCore = (pids: readonly number[]): void => pin(pids, String(LAST_CORE));

/** Moves a stopped node's directory to a private in-memory disk. */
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
