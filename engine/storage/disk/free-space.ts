import { type StatsFs, statfsSync } from "node:fs";
import { orNull } from "../../lib/result.ts";
import type { FileSystemSpace } from "../../model/disk/shortage.ts";
import { type Quota, readQuota, tighter, UNLIMITED } from "./quota.ts";

type Counts = Pick<StatsFs, "bsize" | "blocks" | "bfree" | "bavail" | "files" | "ffree"> & {
  readonly frsize?: number;
  readonly type?: number;
};

const FUSE = 0x65735546;

/**
 * The file system of the directory `path`. Null if it cannot be queried. Synchronous, because waking
 * the thread pool costs more than the call.
 */
export function measureFileSystem(path: string): FileSystemSpace | null {
  const counts = orNull(() => statfsSync(path));
  return counts === null ? null : spaceOf(counts, readQuota(path));
}

/** Null if it is unknown. */
export function measureFreeBytes(path: string): number | null {
  const freeBytes = measureFileSystem(path)?.freeBytes ?? Infinity;
  return freeBytes === Infinity ? null : freeBytes;
}

/** Infinite if the kernel reports no quota. */
export const measureQuotaBytes = (path: string): number => readQuota(path).bytes.total;

/** A total of zero means that the file system does not count, as ramfs and Btrfs's inodes. */
export function spaceOf(counts: Counts, quota: Quota): FileSystemSpace {
  const { blocks, bfree, bavail, files, ffree } = counts;
  // `bsize` is only the preferred size of a write: 1 MiB on virtiofs.
  const unit = counts.frsize || counts.bsize;
  const disk = blocks > 0 ? { total: blocks * unit, free: bavail * unit } : UNLIMITED;
  const bytes = tighter(disk, quota.bytes);
  // CephFS reports the files in use as its total, and -1 as free, or 0 through FUSE.
  // A real lack of inodes there shows as a failed write.
  const countsInodes = files > 0 && ffree >= (counts.type === FUSE ? 1 : 0);
  const inodes = tighter(countsInodes ? { total: files, free: ffree } : UNLIMITED, quota.inodes);
  const isQuota = bytes !== disk;
  return {
    sizeBytes: bytes.total,
    freeBytes: bytes.free,
    reservedBytes: isQuota ? 0 : (bfree - bavail) * unit,
    isQuota,
    inodes: inodes.total,
    freeInodes: inodes.free,
  };
}
