import { statfsSync } from "node:fs";
import type { JobSpec } from "../../model/job-spec.ts";
import { LIMITS } from "../../model/limits.ts";
import { diskTmpPath } from "../files/disk-tmp.ts";
import { JobDirectory } from "../files/job-directory.ts";
import { workDirectories } from "./artifact-directories.ts";

const POLL_MILLIS = 1_000;
/** The size of an in-memory /tmp. A task that uses no more is not the cause of a full disk. */
const HELD_BYTES_MAX = 64 * 1024 * 1024;

type Watched = {
  readonly spec: JobSpec;
  /** The task's directory. */
  readonly directory: string;
  readonly hasFreeSpace: () => boolean;
  /** Called once, when this task has to release its disk space. */
  readonly onFull: () => void;
  /** Called instead if its /tmp on disk is over the limit. */
  readonly onTmpFull: () => void;
};

/**
 * The kernel does not limit a task's directories on the node's disk, which also holds the Raft
 * log. When it is low on space, the tasks that fill it are terminated. Returns a function that
 * stops watching.
 */
export function watchDisk({
  spec,
  directory,
  hasFreeSpace,
  onFull,
  onTmpFull,
}: Watched): () => void {
  const own = workDirectories(spec, directory);
  if (own.length === 0) return () => undefined;
  const tmp = diskTmpPath(directory);
  const isTmpFull = own.includes(tmp) ? createTmpCheck(tmp) : null;
  let isPolling = false;
  const check = async (): Promise<void> => {
    if (isPolling) return;
    isPolling = true;
    if (!hasFreeSpace() && (await holdsMore(own, HELD_BYTES_MAX, "count").catch(() => false)))
      onFull();
    else if (await isTmpFull?.().catch(() => false)) onTmpFull();
    else isPolling = false;
  };
  const timer = setInterval(() => void check(), POLL_MILLIS);
  return () => clearInterval(timer);
}

/** Measuring visits every file, so it waits until free space has decreased by a tenth of the limit. */
function createTmpCheck(tmp: string): () => Promise<boolean> {
  let mostFreeBytes = Number.POSITIVE_INFINITY;
  return async () => {
    const { bfree, bsize } = statfsSync(tmp);
    mostFreeBytes = Math.max(mostFreeBytes, bfree * bsize);
    if (mostFreeBytes - bfree * bsize < LIMITS.diskTmpBytes / 10) return false;
    mostFreeBytes = bfree * bsize;
    return await holdsMore([tmp], LIMITS.diskTmpBytes, "ignore");
  };
}

/** A directory that is too deep to measure can count as too large, so that nesting cannot fill the disk. */
async function holdsMore(
  directories: readonly string[],
  bytesMax: number,
  tooDeep: "count" | "ignore",
): Promise<boolean> {
  let bytes = 0;
  for (const parent of directories) {
    using directory = JobDirectory.open(parent);
    for await (const entry of directory.files()) {
      if (entry.kind === "file")
        bytes += (entry.stats.blocks * 512) / Math.max(1, entry.stats.nlink);
      if (bytes > bytesMax || (entry.kind === "too-deep" && tooDeep === "count")) return true;
    }
  }
  return false;
}
