import { formatBytes } from "../../lib/text/format-bytes.ts";

const MIB = 1024 * 1024;

/** By default, larger output and files get a second copy only where there is space for it. */
export const COPY_LIMIT_BYTES = 64 * MIB;

/** The default limit on one upload, and on the artifacts of one attempt, without a `store-limit`. */
const SIZE_LIMIT_BYTES = 10 * 1024 * MIB;

/** Larger data is checked against the free space, and is copied apart from smaller data. */
export const LARGE_BYTES = 64 * MIB;

/** The default limit on one upload, and on the artifacts of one attempt. A store holds two. */
export const defaultSizeLimit = (storeLimitBytes: number | null): number =>
  storeLimitBytes === null
    ? SIZE_LIMIT_BYTES
    : Math.max(1024 * MIB, Math.floor(storeLimitBytes / 2));

/** Why the rest of some data must not be written, or null. Small data fits in a disk's reserve. */
export function lackOfSpace(
  sizeBytes: number,
  writtenBytes: number,
  spareBytes: () => number,
): string | null {
  const lackingBytes = sizeBytes > LARGE_BYTES ? sizeBytes - writtenBytes - spareBytes() : 0;
  if (lackingBytes <= 0) return null;
  const [size, lacking] = [sizeBytes, lackingBytes].map(formatBytes);
  return `not enough disk space for ${size}: the node needs ${lacking} more to stay above min-free`;
}

/** The most data in one response between nodes. */
export const READ_BYTES_MAX = 2 * MIB;

/** What one request may rebuild from an earlier upload: far less than takes a call's timeout. */
export const PATCH_BYTES_MAX = 8 * MIB;
export const PATCH_STEPS_MAX = 2_048;

/** A larger pack gets a file of its own. */
export const BUNDLED_BYTES_MAX = 16 * 1024;

const BLOCK_BYTES = 4096;

/** What a blob of this size counts against the limit: a file takes whole blocks. */
export const bytesOnDisk = (sizeBytes: number): number =>
  Math.ceil(sizeBytes / BLOCK_BYTES) * BLOCK_BYTES;
