import { statfsSync } from "node:fs";

/** Files in it never reach a disk, unless the machine swaps. */
export const MEMORY_DIRECTORY = "/dev/shm";

const TMPFS = 0x01021994;

export function hasMemoryDirectory(): boolean {
  try {
    return statfsSync(MEMORY_DIRECTORY).type === TMPFS;
  } catch {
    return false;
  }
}
