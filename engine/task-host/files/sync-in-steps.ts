import { fdatasync } from "node:fs";
import { promisify } from "node:util";

/** A smaller file is often deleted before the kernel has written any of it. */
const UNSYNCED_BYTES_MAX = 1024 ** 3;
const STEP_BYTES = 16 * 1024 ** 2;

/**
 * Returns a function to await after each write to a file of this size. The kernel would write
 * gigabytes at once, and the Raft log would wait behind them.
 */
export function syncInSteps(fd: number, sizeBytes: number): (bytes: number) => Promise<void> {
  let unsyncedBytes = 0;
  return async (bytes) => {
    unsyncedBytes += bytes;
    if (sizeBytes <= UNSYNCED_BYTES_MAX || unsyncedBytes < STEP_BYTES) return;
    unsyncedBytes = 0;
    await promisify(fdatasync)(fd);
  };
}
