import { statfsSync } from "node:fs";
import { orNull } from "../../lib/result.ts";

/** Files in it never reach a disk, unless the machine swaps. */
export const MEMORY_DIRECTORY = "/dev/shm";

const TMPFS = 0x01021994;

export function hasMemoryDirectory(): boolean {
  return orNull(() => statfsSync(MEMORY_DIRECTORY).type === TMPFS) ?? false;
}
