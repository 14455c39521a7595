import { statfsSync } from "node:fs";

/**
 * The bytes that this user can still write to the file system of `path`. Null if that is unknown.
 * Synchronous, because waking the thread pool costs more than the call.
 */
export function measureFreeBytes(path: string): number | null {
  try {
    const { bavail, bsize } = statfsSync(path);
    return bavail * bsize;
  } catch {
    return null;
  }
}
