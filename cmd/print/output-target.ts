import { FFIType } from "bun:ffi";
import { fstatSync, ftruncateSync } from "node:fs";
import { tryReadFile } from "../../engine/storage/small-files/try-read-file.ts";
import { openLibc } from "../cli/process/open-libc.ts";

/** The destination of a job's output: stdout or stderr of this process. */
export type OutputTarget = {
  /** Resolves once the bytes are written; a slow reader does not block the process. */
  readonly write: (bytes: Uint8Array) => Promise<void>;
  /**
   * Discards everything written since the target was opened; returns false if that is impossible.
   */
  readonly truncate: () => boolean;
};

const O_APPEND = 0o2000;
const SEEK_SET = 0;

/** How much this process has added to one file, through any descriptor. */
export type OwnWrites = { bytes: number };

/**
 * Truncates a regular file to its original end and rewinds the offset that its writers share. A
 * file that another program has written to in the meantime is left whole.
 */
export function positionInFile(fd: number, own: OwnWrites): () => boolean {
  const stats = fstatSync(fd);
  // Output to /dev/null leaves nothing to discard.
  if (stats.isCharacterDevice()) return () => true;
  // macOS has no /proc.
  const info = stats.isFile() ? tryReadFile(`/proc/self/fdinfo/${fd}`) : null;
  if (info === null) return () => false;
  const isAppending = (Number.parseInt(fdInfoField(info, "flags"), 8) & O_APPEND) !== 0;
  const start = isAppending ? stats.size : Number(fdInfoField(info, "pos"));
  const ownAtStart = own.bytes;
  return () => {
    if (fstatSync(fd).size !== start + own.bytes - ownAtStart) return false;
    ftruncateSync(fd, start);
    own.bytes = ownAtStart;
    return isAppending || seek(fd, start);
  };
}

const fdInfoField = (info: string, name: string): string =>
  new RegExp(`^${name}:\\s*(\\d+)$`, "m").exec(info)?.[1] ?? "0";

/** Bun has no API to move the file offset that an inherited descriptor shares. */
function seek(fd: number, position: number): boolean {
  const symbols = {
    lseek: { args: [FFIType.i32, FFIType.i64, FFIType.i32], returns: FFIType.i64 },
  } as const;
  const libc = openLibc(symbols);
  return libc !== null && Number(libc.lseek(fd, position, SEEK_SET)) === position;
}
