import type { Stats } from "node:fs";
import { JobDirectory } from "../files/job-directory.ts";

export type DirectorySize = {
  readonly bytes: number;
  /** The part that passed the given test. */
  readonly oldBytes: number;
  /** Some directory is unreadable or too deep. */
  readonly isOpaque: boolean;
};

export const BLOCK_BYTES = 512;

/** What the contents of these directories take on the disk. It visits every entry. */
export async function measureDirectories(
  paths: readonly string[],
  isOld: (stats: Stats) => boolean,
): Promise<DirectorySize> {
  const size = { bytes: 0, oldBytes: 0, isOpaque: false };
  for (const path of paths) {
    try {
      await addDirectory(size, path, isOld);
    } catch (error) {
      size.isOpaque ||= (error as NodeJS.ErrnoException).code !== "ENOENT";
    }
  }
  return size;
}

async function addDirectory(
  size: { -readonly [Key in keyof DirectorySize]: DirectorySize[Key] },
  path: string,
  isOld: (stats: Stats) => boolean,
): Promise<void> {
  using directory = JobDirectory.open(path);
  for await (const entry of directory.files()) {
    if (!("stats" in entry)) {
      size.isOpaque = true;
      continue;
    }
    const bytes = allocatedBytes(entry.stats);
    size.bytes += bytes;
    if (isOld(entry.stats)) size.oldBytes += bytes;
  }
}

/** The names of a file share its size. */
const allocatedBytes = (stats: Stats): number =>
  (stats.blocks * BLOCK_BYTES) / (stats.isFile() ? Math.max(1, stats.nlink) : 1);
