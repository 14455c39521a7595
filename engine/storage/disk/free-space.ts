import { statfsSync } from "node:fs";

export type FileSystemSpace = {
  readonly sizeBytes: number;
  /** What this user can still write. */
  readonly freeBytes: number;
  /** Unused, but kept for root. */
  readonly reservedBytes: number;
};

/**
 * The file system of `path`. Null if it cannot be queried. Synchronous, because waking the thread
 * pool costs more than the call.
 */
export function measureFileSystem(path: string): FileSystemSpace | null {
  try {
    const { blocks, bfree, bavail, bsize } = statfsSync(path);
    return {
      sizeBytes: blocks * bsize,
      freeBytes: bavail * bsize,
      reservedBytes: (bfree - bavail) * bsize,
    };
  } catch {
    return null;
  }
}

export const measureFreeBytes = (path: string): number | null =>
  measureFileSystem(path)?.freeBytes ?? null;
