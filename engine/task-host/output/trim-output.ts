import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { OutputStream } from "../drivers/task-driver.ts";
import { FRAME_BYTES_MAX } from "./frame-file.ts";
import { type OutputDisk, StreamFiles } from "./stream-files.ts";

/** A marker file in the directory of a trimmed output. */
export const TRIMMED_MARK = "trimmed";

/** Whether parts of this output were deleted to free disk space. */
export const isTrimmed = (directory: string): boolean => existsSync(join(directory, TRIMMED_MARK));

/**
 * Keeps the first and last `keepBytes` of each stream of a finished output; 0 keeps nothing. The
 * output is replaced as a whole, and current readers continue with the old files.
 */
export function trimOutput(directory: string, keepBytes: number): void {
  const [next, discarded] = [`${directory}.next`, `${directory}.gone`];
  rmSync(next, { recursive: true, force: true });
  markTrimmed(next);
  if (keepBytes > 0) for (const stream of STREAMS) copyEnds({ directory, next, stream, keepBytes });
  renameSync(directory, discarded);
  renameSync(next, directory);
  rmSync(discarded, { recursive: true, force: true });
}

export function markTrimmed(directory: string): void {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  writeFileSync(join(directory, TRIMMED_MARK), "");
}

const STREAMS: readonly OutputStream[] = ["stdout", "stderr"];

type Copy = {
  readonly directory: string;
  readonly next: string;
  readonly stream: OutputStream;
  readonly keepBytes: number;
};

function copyEnds({ directory, next, stream, keepBytes }: Copy): void {
  const disk: OutputDisk = {
    keepBytes,
    lost: false,
    hasFreeSpace: () => true,
    unreadFrom: () => Number.POSITIVE_INFINITY,
  };
  const from = new StreamFiles(directory, stream, disk);
  const to = new StreamFiles(next, stream, disk);
  from.find();
  for (const file of from.files()) {
    const headBytes = file.fill === 0 ? keepBytes : 0;
    // Frame lengths vary, so the last bytes start in one of the frames near the end.
    const end = file.size - keepBytes - FRAME_BYTES_MAX;
    let position = 0;
    for (let at = file.frameAt(0); at !== null; at = file.frameAt(position, at.frame.writtenAt)) {
      if (position < headBytes || position >= end) to.copy(at.frame);
      position = at.next;
    }
  }
  from.close();
  to.close();
}
