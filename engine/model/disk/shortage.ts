import { firstError } from "../../lib/first-error.ts";

/** What this user may use of a file system. An amount that it does not count is infinite. */
export type FileSystemSpace = {
  readonly sizeBytes: number;
  readonly freeBytes: number;
  /** Unused, but kept for root. */
  readonly reservedBytes: number;
  /** The bytes are those of a quota, which leaves less than the disk does. */
  readonly isQuota: boolean;
  readonly inodes: number;
  readonly freeInodes: number;
};

/** The errors of a write that lacks space. */
export type WriteFailure = "ENOSPC" | "EDQUOT";

/** Why a disk is low: a measurement, or a failed write that no measurement explains. */
export type ShortageCause = "bytes" | "quota" | "inodes" | WriteFailure;

/** The default `min-free` takes at most this share of a quota. */
const QUOTA_SHARE = 1 / 8;
const MIB = 1024 * 1024;

/** Otherwise a quota below the default would never allow a job. */
export const minFreeWithin = (quotaBytes: number, defaultBytes: number): number =>
  Math.min(defaultBytes, Math.ceil((QUOTA_SHARE * quotaBytes) / MIB) * MIB);

/** The counterpart of `min-free`: one percent of the inodes, within bounds. */
export const minFreeInodes = ({ inodes }: Pick<FileSystemSpace, "inodes">): number =>
  Math.min(4096, Math.max(256, Math.floor(inodes / 100)));

/** What is below `factor` times its minimum, if anything. */
export function measuredShortage(
  space: FileSystemSpace,
  minFreeBytes: number,
  factor = 1,
): ShortageCause | null {
  if (space.freeBytes < factor * minFreeBytes) return space.isQuota ? "quota" : "bytes";
  return space.freeInodes < factor * minFreeInodes(space) ? "inodes" : null;
}

/** Null for any error but a lack of space. */
export function writeFailureOf(caught: unknown): WriteFailure | null {
  const thrown = firstError(caught);
  const code = thrown instanceof Error && "code" in thrown ? thrown.code : null;
  return code === "ENOSPC" || code === "EDQUOT" ? code : null;
}
