import type { Stats } from "node:fs";
import { JobDirectory } from "../files/job-directory.ts";

export type DirectorySize = {
  readonly bytes: number;
  /** The part that was created before the given time. */
  readonly oldBytes: number;
  /** Some directory is unreadable or too deep. */
  readonly isOpaque: boolean;
};

const BLOCK_BYTES = 512;

/** What the contents of these directories take on the disk. It visits every entry. */
export async function measureDirectories(
  paths: readonly string[],
  newFrom: number,
): Promise<DirectorySize> {
  const size = { bytes: 0, oldBytes: 0, isOpaque: false };
  for (const path of paths) {
    try {
      await addDirectory(size, path, newFrom);
    } catch (error) {
      size.isOpaque ||= (error as NodeJS.ErrnoException).code !== "ENOENT";
    }
  }
  return size;
}

async function addDirectory(
  size: { -readonly [Key in keyof DirectorySize]: DirectorySize[Key] },
  path: string,
  newFrom: number,
): Promise<void> {
  using directory = JobDirectory.open(path);
  for await (const entry of directory.files()) {
    if (!("stats" in entry)) {
      size.isOpaque = true;
      continue;
    }
    const bytes = allocatedBytes(entry.stats);
    size.bytes += bytes;
    // Some file systems do not record the time of creation.
    if ((entry.stats.birthtimeMs || entry.stats.ctimeMs) < newFrom) size.oldBytes += bytes;
  }
}

/** The names of a file share its size. */
const allocatedBytes = (stats: Stats): number =>
  (stats.blocks * BLOCK_BYTES) / (stats.isFile() ? Math.max(1, stats.nlink) : 1);
