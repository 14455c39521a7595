import { join } from "node:path";
import type { JobSpec } from "../../lib/job-spec.ts";
import { JobDirectory } from "../job-directory.ts";
import { UPLOAD_FOLDER } from "../unpack-upload.ts";
import { artifactFolders } from "./artifact-folders.ts";

const LOOK_MILLIS = 1_000;
/** As much as /tmp has where it lies in memory: who holds no more is not the cause. */
const HELD_BYTES_MAX = 64 * 1024 * 1024;

type Watched = {
  readonly spec: JobSpec;
  /** Of the task. */
  readonly folder: string;
  readonly hasRoom: () => boolean;
  /** Told once that this task has to give its room back. */
  readonly onFull: () => void;
};

/**
 * Folders of a task that lie on the disk of its node have no limit of their own, but that disk holds
 * the node's log as well: when it is low, who fills it ends. Returns the cancellation.
 */
export function watchDisk({ spec, folder, hasRoom, onFull }: Watched): () => void {
  const own = new Set(artifactFolders(spec, folder).map(({ source }) => source));
  if (spec.upload !== "") own.add(join(folder, UPLOAD_FOLDER));
  if (own.size === 0) return () => undefined;
  let isLooking = false;
  const look = async (): Promise<void> => {
    if (isLooking || hasRoom()) return;
    isLooking = true;
    if (await holdsMuch([...own]).catch(() => false)) {
      clearInterval(timer);
      onFull();
    }
    isLooking = false;
  };
  const timer = setInterval(() => void look(), LOOK_MILLIS);
  return () => clearInterval(timer);
}

async function holdsMuch(folders: readonly string[]): Promise<boolean> {
  let bytes = 0;
  for (const folder of folders) {
    using directory = JobDirectory.open(folder);
    for await (const entry of directory.files()) {
      if (entry.kind === "file") bytes += entry.stats.blocks * 512;
      // Nesting must not be a way to hide data.
      if (bytes > HELD_BYTES_MAX || entry.kind === "too-deep") return true;
    }
  }
  return false;
}
