import { join } from "node:path";
import type { JobSpec } from "../../model/job-spec.ts";
import { JobDirectory } from "../files/job-directory.ts";
import { UPLOAD_DIRECTORY } from "../files/unpack-upload.ts";
import { artifactDirectories } from "./artifact-directories.ts";

const POLL_MILLIS = 1_000;
/** As much as /tmp has where it lies in memory: who holds no more is not the cause. */
const HELD_BYTES_MAX = 64 * 1024 * 1024;

type Watched = {
  readonly spec: JobSpec;
  /** Of the task. */
  readonly directory: string;
  readonly hasRoom: () => boolean;
  /** Told once that this task has to give its room back. */
  readonly onFull: () => void;
};

/**
 * Directories of a task that lie on the disk of its node have no limit of their own, but that disk holds
 * the node's log as well: when it is low, who fills it ends. Returns the cancellation.
 */
export function watchDisk({ spec, directory, hasRoom: hasCapacity, onFull }: Watched): () => void {
  const own = new Set(artifactDirectories(spec, directory).map(({ source }) => source));
  if (spec.upload !== "") own.add(join(directory, UPLOAD_DIRECTORY));
  if (own.size === 0) return () => undefined;
  let isLooking = false;
  const look = async (): Promise<void> => {
    if (isLooking || hasCapacity()) return;
    isLooking = true;
    if (await holdsMuch([...own]).catch(() => false)) {
      clearInterval(timer);
      onFull();
    }
    isLooking = false;
  };
  const timer = setInterval(() => void look(), POLL_MILLIS);
  return () => clearInterval(timer);
}

async function holdsMuch(directories: readonly string[]): Promise<boolean> {
  let bytes = 0;
  for (const folder of directories) {
    using directory = JobDirectory.open(folder);
    for await (const entry of directory.files()) {
      if (entry.kind === "file") bytes += entry.stats.blocks * 512;
      // Nesting must not be a way to hide data.
      if (bytes > HELD_BYTES_MAX || entry.kind === "too-deep") return true;
    }
  }
  return false;
}
