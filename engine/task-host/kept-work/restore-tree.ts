import { lstatSync, lutimesSync, renameSync, type Stats } from "node:fs";
import { setImmediate } from "node:timers/promises";
import { orNull } from "../../lib/result.ts";
import type { Ids, JobDirectory } from "../files/job-directory.ts";
import type { Branch, Leaf, Stamp, WorkTree } from "./work-tree.ts";

/**
 * Reduces a used /work to what is provably as it was unpacked (ADR-0129).
 *
 * - Only an entry with its recorded inode and change time stays. Nothing is repaired, so no list of
 *   the things that a job can change is needed.
 * - A directory that has changed, or that loses an entry, is replaced by a new one, and its intact
 *   entries move there. The job's files, ACLs, attributes and flags stay behind in the old one.
 * - New directories are made outside the tree, where they inherit nothing from a job.
 * - Reading changes the access time but not the change time, so times are set again.
 *
 * For example, a job has edited src/a.c and created src/a.o. The stamps of src and src/a.c differ.
 * src/b.c moves into a new src, and the old src is discarded with both files. data/ is not touched.
 * The archive of src/a.c is now damaged, so the next attempt reads it and writes that one file.
 */

export type Restoring = {
  readonly tree: WorkTree;
  /** The members of other archives are removed. */
  readonly wanted: ReadonlySet<string>;
  readonly user: Ids;
  /** The new time of unpacking. Null leaves all times as they are. */
  readonly nowSeconds: number | null;
  /** An empty directory of the host on the same file system. It receives what is removed. */
  readonly discarded: JobDirectory;
  /** Called as the work advances. It throws to stop it. */
  readonly onProgress: () => void;
};

type Walk = Restoring & { steps: number };

/** Entries processed before yielding to the event loop. */
export const BATCH = 256;

/** Restores the entry `name` of `parent`. False if nothing is left. After an error, discard it. */
export const restoreTree = (
  restoring: Restoring,
  parent: JobDirectory,
  name: string,
): Promise<boolean> =>
  restoreBranch({ ...restoring, steps: 0 }, restoring.tree.root, { parent, name });

async function restoreBranch(
  walk: Walk,
  branch: Branch,
  { parent, name }: { readonly parent: JobDirectory; readonly name: string },
): Promise<boolean> {
  const path = parent.pathOf(name);
  const stats = orNull(() => lstatSync(path));
  if (!stats?.isDirectory()) return false;
  using directory = parent.enter(name);
  const isChanged = !hasStamp(stats, branch.stamp);
  if (isChanged) directory.makeWritable();
  const countBefore = branch.children.size;
  await restoreChildren(walk, branch, directory);
  if (branch.children.size === 0) return false;
  if (isChanged || branch.children.size < countBefore)
    await replaceDirectory(walk, branch, { directory, path });
  if (walk.nowSeconds !== null) setTimes(branch, path, walk.nowSeconds);
  return true;
}

async function restoreChildren(walk: Walk, branch: Branch, directory: JobDirectory): Promise<void> {
  for (const [name, child] of branch.children) {
    if (isPauseDue(walk)) await setImmediate();
    const stays =
      child.kind === "leaf"
        ? restoreLeaf(walk, child, directory.pathOf(name))
        : await restoreBranch(walk, child, { parent: directory, name });
    if (!stays) walk.tree.remove(branch, name);
    // This makes `stampTree` enter the directory.
    if (child.stamp === null) branch.stamp = null;
  }
}

function restoreLeaf({ wanted, nowSeconds }: Walk, leaf: Leaf, path: Buffer): boolean {
  if (!wanted.has(leaf.archive.hash)) return false;
  const stats = orNull(() => lstatSync(path));
  if (stats === null || !hasStamp(stats, leaf.stamp)) return false;
  const hasOwnTimes = leaf.modifiedSeconds !== null && stats.atimeMs === stats.mtimeMs;
  if (nowSeconds !== null && !hasOwnTimes) setTimes(leaf, path, leaf.modifiedSeconds ?? nowSeconds);
  return true;
}

async function replaceDirectory(
  walk: Walk,
  branch: Branch,
  old: { readonly directory: JobDirectory; readonly path: Buffer },
): Promise<void> {
  const { discarded, user } = walk;
  discarded.makeDirectory("new", { owner: user, directoryMode: 0o755 });
  using fresh = discarded.enter("new");
  for (const [name, child] of branch.children) {
    if (isPauseDue(walk)) await setImmediate();
    renameSync(old.directory.pathOf(name), fresh.pathOf(name));
    child.stamp = null;
  }
  renameSync(old.path, discarded.pathOf(`${walk.steps}`));
  renameSync(discarded.pathOf("new"), old.path);
  branch.stamp = null;
}

const hasStamp = ({ ino, ctimeMs }: Stats, stamp: Stamp | null): boolean =>
  ino === stamp?.ino && ctimeMs === stamp.ctimeMs;

function setTimes(entry: Branch | Leaf, path: Buffer, seconds: number): void {
  lutimesSync(path, seconds, seconds);
  entry.stamp = null;
}

function isPauseDue(walk: Walk): boolean {
  walk.steps += 1;
  if (walk.steps % BATCH !== 0) return false;
  walk.onProgress();
  return true;
}
