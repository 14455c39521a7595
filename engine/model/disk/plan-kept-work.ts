import { LIMITS } from "../limits.ts";
import { SCARCE } from "./plan-host.ts";
import { type FileSystemSpace, minFreeInodes } from "./shortage.ts";

/**
 * Decides which kept /work directories a task host retains (ADR-0129).
 *
 * - They take at most a tenth of the bytes and inodes that would be spare without them. They are
 *   therefore deleted before space is scarce, which is before anything else is given up.
 * - The most recently used come first. One that does not fit displaces nothing.
 * - Deleting one leaves the allowance as it is, so a second plan deletes nothing more.
 *
 * For example, `min-free` is 1 GiB, 10 GiB are free, and two directories have 0.5 GiB each. Without
 * them, 9 GiB would be spare beyond twice `min-free`. The allowance is 0.9 GiB, so the older is deleted.
 */

export type TreeSize = { readonly bytes: number; readonly entries: number };

export type KeptWorkReading = {
  /** Null if it is unknown, or if a write has failed for lack of space. */
  readonly space: FileSystemSpace | null;
  readonly minFreeBytes: number;
  readonly nowMillis: number;
};

type Candidate = TreeSize & { readonly usedAtMillis: number };

const SPARE_SHARE = 0.1;

/** The directories to retain. `trees` are on the disk now, the most recently used first. */
export function planKeptWork<Tree extends Candidate>(
  { space, minFreeBytes, nowMillis }: KeptWorkReading,
  trees: readonly Tree[],
): readonly Tree[] {
  if (space === null) return [];
  const held = totalSize(trees);
  const spareInodes =
    space.freeInodes === Infinity ? Infinity : space.freeInodes - SCARCE * minFreeInodes(space);
  let bytes = SPARE_SHARE * (space.freeBytes - SCARCE * minFreeBytes + held.bytes);
  let entries = Math.min(LIMITS.keptWorkFiles, SPARE_SHARE * (spareInodes + held.entries));
  const retained: Tree[] = [];
  for (const tree of trees) {
    const isExpired = nowMillis - tree.usedAtMillis >= LIMITS.keptWorkMillis;
    if (isExpired || tree.bytes > bytes || tree.entries > entries) continue;
    bytes -= tree.bytes;
    entries -= tree.entries;
    retained.push(tree);
  }
  return retained.slice(0, LIMITS.keptWorkDirectories);
}

export const totalSize = (sizes: readonly TreeSize[]): TreeSize => ({
  bytes: sizes.reduce((sum, { bytes }) => sum + bytes, 0),
  entries: sizes.reduce((sum, { entries }) => sum + entries, 0),
});
