import type { JobSpec } from "../../model/job-spec.ts";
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
};

/**
 * A task's directories on the node's disk have no size limit, but that disk also holds the Raft
 * log. When it is low on space, the tasks that fill it are terminated. Returns a function that
 * stops watching.
 */
export function watchDisk({ spec, directory, hasFreeSpace, onFull }: Watched): () => void {
  const own = workDirectories(spec, directory);
  if (own.length === 0) return () => undefined;
  let isPolling = false;
  const check = async (): Promise<void> => {
    if (isPolling || hasFreeSpace()) return;
    isPolling = true;
    if (await holdsMuch(own).catch(() => false)) {
      clearInterval(timer);
      onFull();
    }
    isPolling = false;
  };
  const timer = setInterval(() => void check(), POLL_MILLIS);
  return () => clearInterval(timer);
}

async function holdsMuch(directories: readonly string[]): Promise<boolean> {
  let bytes = 0;
  for (const parent of directories) {
    using directory = JobDirectory.open(parent);
    for await (const entry of directory.files()) {
      if (entry.kind === "file") bytes += entry.stats.blocks * 512;
      // Nesting must not be a way to hide data.
      if (bytes > HELD_BYTES_MAX || entry.kind === "too-deep") return true;
    }
  }
  return false;
}
