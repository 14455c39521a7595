import { dlopen, FFIType, read } from "bun:ffi";
import { rmSync, statSync } from "node:fs";
import { type FileHandle, open, rename, rm } from "node:fs/promises";
import { constants } from "node:os";
import { FILE_MODE, nodeFiles } from "../node-files.ts";
import { writeAll } from "../snapshots/snapshot-bytes.ts";
import { StorageException } from "../storage-exception.ts";
import { BALLAST_BYTES } from "./assess-disk.ts";

/** The `ballast` file reserves disk blocks that can be released when the disk is full. */

const { ENOSPC, EDQUOT } = constants.errno;

export const hasBallast = (directory: string): boolean =>
  statSync(nodeFiles(directory).ballast, { throwIfNoEntry: false }) !== undefined;

/**
 * Creates the whole ballast or nothing, and rejects with the disk's error. Writing and syncing run
 * off the event loop, so that a hanging disk cannot block the node.
 */
export async function makeBallast(directory: string): Promise<void> {
  const { ballast } = nodeFiles(directory);
  const unfinished = `${ballast}.new`;
  const file = await open(unfinished, "w", FILE_MODE);
  try {
    if (!allocate(file.fd)) await writeZeros(file);
    await file.sync();
    await rename(unfinished, ballast);
  } catch (thrown) {
    await rm(unfinished, { force: true });
    throw thrown;
  } finally {
    await file.close();
  }
}

export function releaseBallast(directory: string): void {
  rmSync(nodeFiles(directory).ballast, { force: true });
  removeUnfinishedBallast(directory);
}

/** Remove a partial ballast left by a dead process: nothing would release it on a full disk. */
export const removeUnfinishedBallast = (directory: string): void =>
  rmSync(`${nodeFiles(directory).ballast}.new`, { force: true });

/**
 * Allocates blocks without writing them; returns false where that is unsupported. If allocation
 * fails for lack of space, do not fall back to writing: that would use up the quota the log needs.
 */
function allocate(fd: number): boolean {
  const status = fallocate(fd);
  if (status !== ENOSPC && status !== EDQUOT) return status === 0;
  throw new StorageException(
    "full",
    "not enough disk space for the ballast file, the reserve for a full disk",
  );
}

/**
 * Returns 0 or the errno, or null if the call is unavailable. Avoids `posix_fallocate`, which falls
 * back to writing every block and would block the event loop.
 */
function fallocate(fd: number): number | null {
  try {
    const libc = dlopen("libc.so.6", {
      fallocate: {
        args: [FFIType.i32, FFIType.i32, FFIType.i64, FFIType.i64],
        returns: FFIType.i32,
      },
      __errno_location: { args: [], returns: FFIType.ptr },
    });
    // Look this up first, so that nothing runs between the call and reading errno.
    const errorNumber = libc.symbols.__errno_location();
    if (errorNumber === null) return null;
    const isDone = libc.symbols.fallocate(fd, 0, 0, BALLAST_BYTES) === 0;
    const status = isDone ? 0 : read.i32(errorNumber);
    libc.close();
    return status;
  } catch {
    return null;
  }
}

async function writeZeros(file: FileHandle): Promise<void> {
  const zeros = new Uint8Array(1024 * 1024);
  for (let at = 0; at < BALLAST_BYTES; at += zeros.length) await writeAll(file, zeros, at);
}
