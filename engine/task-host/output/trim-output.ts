import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { OutputStream } from "../drivers/task-driver.ts";
import { FRAME_BYTES_MAX } from "./frame-file.ts";
import { type OutputDisk, StreamFiles } from "./stream-files.ts";

/** Beside the files of an output that is not all there any more. */
const MARK = "trimmed";

/** The room was needed: what is missing in this output was there once. */
export const isTrimmed = (directory: string): boolean => existsSync(join(directory, MARK));

/**
 * Leaves the first and the last `keepBytes` of each stream of a finished output, which is replaced
 * as a whole: who reads it meanwhile goes on with the files that were there. 0 = nothing is left.
 */
export function trimOutput(directory: string, keepBytes: number): void {
  const [next, gone] = [`${directory}.next`, `${directory}.gone`];
  rmSync(next, { recursive: true, force: true });
  mkdirSync(next, { recursive: true, mode: 0o700 });
  writeFileSync(join(next, MARK), "");
  if (keepBytes > 0) for (const stream of STREAMS) copyEnds({ directory, next, stream, keepBytes });
  renameSync(directory, gone);
  renameSync(next, directory);
  rmSync(gone, { recursive: true, force: true });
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
    hasRoom: () => true,
    unreadFrom: () => Number.POSITIVE_INFINITY,
  };
  const from = new StreamFiles(directory, stream, disk);
  const to = new StreamFiles(next, stream, disk);
  from.find();
  for (const file of from.files()) {
    const headBytes = file.fill === 0 ? keepBytes : 0;
    // Frames have many lengths: the last bytes begin in one of those that lie near the end.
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
